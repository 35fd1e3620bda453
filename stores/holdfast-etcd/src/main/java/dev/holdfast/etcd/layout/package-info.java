/** The key layouts, and the decoding of stored queues. */
@NullMarked
package dev.holdfast.etcd.layout;

import org.jspecify.annotations.NullMarked;
