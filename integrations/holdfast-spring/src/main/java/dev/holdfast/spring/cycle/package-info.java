/** Makes the callbacks of beans in circular references take their locks. Not public API. */
@NullMarked
package dev.holdfast.spring.cycle;

import org.jspecify.annotations.NullMarked;
