/** Auto-configuration specific to Spring Boot 4. */
@NullMarked
package dev.holdfast.spring.boot4;

import org.jspecify.annotations.NullMarked;
