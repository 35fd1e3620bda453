/**
 * Chooses the auto-configured client's store and its TLS settings, and reports where that choice
 * came from and whether the store works. Not public API.
 */
@NullMarked
package dev.holdfast.spring.boot.store;

import org.jspecify.annotations.NullMarked;
