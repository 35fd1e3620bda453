/** Auto-configuration shared by Spring Boot 3 and 4. */
@NullMarked
package dev.holdfast.spring.boot;

import org.jspecify.annotations.NullMarked;
