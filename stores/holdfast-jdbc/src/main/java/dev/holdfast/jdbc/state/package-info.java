/** The stored format of a row, and the rules that change it. Does no I/O. */
@NullMarked
package dev.holdfast.jdbc.state;

import org.jspecify.annotations.NullMarked;
