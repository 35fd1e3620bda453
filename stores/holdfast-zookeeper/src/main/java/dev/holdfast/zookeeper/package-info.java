/** The ZooKeeper store. */
@NullMarked
package dev.holdfast.zookeeper;

import org.jspecify.annotations.NullMarked;
