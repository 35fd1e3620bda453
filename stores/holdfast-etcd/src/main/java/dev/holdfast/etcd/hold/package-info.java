/** Minimum holds, which outlive a release or a session. */
@NullMarked
package dev.holdfast.etcd.hold;

import org.jspecify.annotations.NullMarked;
