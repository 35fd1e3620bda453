/** Contract tests for read-write locks, through the public API. */
@NullMarked
package dev.holdfast.tck.readwrite;

import org.jspecify.annotations.NullMarked;
