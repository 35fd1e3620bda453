/** Locks and semaphores as queues of sequential nodes. Internal. */
@NullMarked
package dev.holdfast.zookeeper.queue;

import org.jspecify.annotations.NullMarked;
