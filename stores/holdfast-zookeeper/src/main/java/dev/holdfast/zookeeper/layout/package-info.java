/** Paths, node names and node data. Internal. */
@NullMarked
package dev.holdfast.zookeeper.layout;

import org.jspecify.annotations.NullMarked;
