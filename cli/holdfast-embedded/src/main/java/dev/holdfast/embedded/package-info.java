/** Runs a Redis server from a bundled executable. */
@NullMarked
package dev.holdfast.embedded;

import org.jspecify.annotations.NullMarked;
