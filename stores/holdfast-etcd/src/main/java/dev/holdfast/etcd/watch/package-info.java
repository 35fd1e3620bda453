/** Watches the queues in which a session waits. */
@NullMarked
package dev.holdfast.etcd.watch;

import org.jspecify.annotations.NullMarked;
