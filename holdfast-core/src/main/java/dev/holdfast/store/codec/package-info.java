/**
 * The text format ({@code v=1}) of stored values, used mainly by the etcd and ZooKeeper stores.
 * Internal to Holdfast.
 */
@NullMarked
package dev.holdfast.store.codec;

import org.jspecify.annotations.NullMarked;
