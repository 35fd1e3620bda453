/** Asynchronous ZooKeeper requests with deadlines. Internal. */
@NullMarked
package dev.holdfast.zookeeper.client;

import org.jspecify.annotations.NullMarked;
