/** The transactions that create, read and delete queue entries. */
@NullMarked
package dev.holdfast.etcd.entry;

import org.jspecify.annotations.NullMarked;
