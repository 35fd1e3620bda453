/**
 * The transactions that create, read and delete queue entries: the etcd keys of holding and waiting
 * requests.
 */
@NullMarked
package dev.holdfast.etcd.entry;

import org.jspecify.annotations.NullMarked;
