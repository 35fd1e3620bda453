/**
 * The service under test: a Spring Boot application with Boot's defaults, including {@code
 * open-in-view}, and without {@code @Version}. Its controller loads both accounts before two nested
 * fenced methods lock them. One transaction then updates both balances and inserts a transfer row.
 */
@NullMarked
package dev.holdfast.verification.bank.service;

import org.jspecify.annotations.NullMarked;
