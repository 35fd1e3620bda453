/** The protobuf encoding of the part of etcd's gRPC API that Holdfast uses. */
@NullMarked
package dev.holdfast.etcd.wire;

import org.jspecify.annotations.NullMarked;
