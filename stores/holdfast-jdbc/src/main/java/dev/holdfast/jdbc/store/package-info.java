/** The SQL store and its provider, which assemble the other packages. */
@NullMarked
package dev.holdfast.jdbc.store;

import org.jspecify.annotations.NullMarked;
