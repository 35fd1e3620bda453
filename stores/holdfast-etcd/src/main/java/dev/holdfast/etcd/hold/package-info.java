/**
 * Minimum holds, which keep a lock held for a minimum time, even after its release or the end of
 * its session.
 */
@NullMarked
package dev.holdfast.etcd.hold;

import org.jspecify.annotations.NullMarked;
