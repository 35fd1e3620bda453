/** How annotated methods are read, checked at the start, and run under their locks. */
@NullMarked
package dev.holdfast.spring.intercept;

import org.jspecify.annotations.NullMarked;
