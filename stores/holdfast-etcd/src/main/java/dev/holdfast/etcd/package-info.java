/** The etcd lock store. */
@NullMarked
package dev.holdfast.etcd;

import org.jspecify.annotations.NullMarked;
