/** Changes of a semaphore's permits. */
@NullMarked
package dev.holdfast.etcd.permits;

import org.jspecify.annotations.NullMarked;
