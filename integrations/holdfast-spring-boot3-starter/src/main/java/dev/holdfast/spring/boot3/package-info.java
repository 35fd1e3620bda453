/** Auto-configuration specific to Spring Boot 3. */
@NullMarked
package dev.holdfast.spring.boot3;

import org.jspecify.annotations.NullMarked;
