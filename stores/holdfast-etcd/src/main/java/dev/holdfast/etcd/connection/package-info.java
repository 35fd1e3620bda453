/** Connections to the members of a cluster, calls over them, and what their failures mean. */
@NullMarked
package dev.holdfast.etcd.connection;

import org.jspecify.annotations.NullMarked;
