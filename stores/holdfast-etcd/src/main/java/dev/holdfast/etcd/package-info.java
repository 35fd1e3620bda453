/** Locks kept in etcd. */
@NullMarked
package dev.holdfast.etcd;

import org.jspecify.annotations.NullMarked;
