/**
 * The engine between the API and a store, which handles threads, time and lock ownership. Not
 * exported.
 */
@NullMarked
package dev.holdfast.engine;

import org.jspecify.annotations.NullMarked;
