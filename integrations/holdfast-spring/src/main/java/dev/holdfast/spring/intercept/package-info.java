/**
 * Runs {@code @Locked} methods under their locks, whether they block or return a future, a
 * publisher or a coroutine. Not public API.
 */
@NullMarked
package dev.holdfast.spring.intercept;

import org.jspecify.annotations.NullMarked;
