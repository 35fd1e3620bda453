/**
 * Handles objects that Spring creates in an unusual way: beans in circular references, and objects
 * whose class no bean definition shows. Not public API.
 */
@NullMarked
package dev.holdfast.spring.cycle;

import org.jspecify.annotations.NullMarked;
