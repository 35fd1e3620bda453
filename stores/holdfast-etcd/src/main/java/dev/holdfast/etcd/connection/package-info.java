/** Connections to cluster members, calls and watches, and the translation of failures. */
@NullMarked
package dev.holdfast.etcd.connection;

import org.jspecify.annotations.NullMarked;
