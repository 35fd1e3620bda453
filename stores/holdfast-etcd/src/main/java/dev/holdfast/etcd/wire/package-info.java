/** The messages of etcd's interface that we use, in their encoding on the wire. */
@NullMarked
package dev.holdfast.etcd.wire;

import org.jspecify.annotations.NullMarked;
