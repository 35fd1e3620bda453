/** Contract tests for semaphores, through the public API. */
@NullMarked
package dev.holdfast.tck.semaphore;

import org.jspecify.annotations.NullMarked;
