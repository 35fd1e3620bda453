/**
 * Reads the thread's transaction and stack, early properties and optional libraries. Not public
 * API.
 */
@NullMarked
package dev.holdfast.spring.support;

import org.jspecify.annotations.NullMarked;
