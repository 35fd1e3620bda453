/** The stored values of the ordered stores, format {@code v=1}. Internal to Holdfast. */
@NullMarked
package dev.holdfast.store.codec;

import org.jspecify.annotations.NullMarked;
