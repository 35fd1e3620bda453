/** The service under test: a Spring Boot application with Boot's defaults. */
@NullMarked
package dev.holdfast.verification.bank.service;

import org.jspecify.annotations.NullMarked;
