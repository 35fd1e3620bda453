/**
 * The text format ({@code v=1}) of stored values, used mainly by the etcd and ZooKeeper stores, and
 * the notes of partition groups. Internal to Holdfast.
 */
@NullMarked
package dev.holdfast.store.codec;

import org.jspecify.annotations.NullMarked;
