/** Names and contents of what is kept in etcd. */
@NullMarked
package dev.holdfast.etcd.layout;

import org.jspecify.annotations.NullMarked;
