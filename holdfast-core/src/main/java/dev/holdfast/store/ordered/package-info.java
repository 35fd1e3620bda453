/**
 * Locks and semaphores for stores that keep an ordered queue of requests per resource (etcd and
 * ZooKeeper). The holders are derived from the queue order. Internal to Holdfast.
 */
@NullMarked
package dev.holdfast.store.ordered;

import org.jspecify.annotations.NullMarked;
