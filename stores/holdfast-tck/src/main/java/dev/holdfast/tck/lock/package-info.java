/** Contract tests for locks, multi-locks and elections, through the public API. */
@NullMarked
package dev.holdfast.tck.lock;

import org.jspecify.annotations.NullMarked;
