/** Draws the results of demos, as text and as SVG. */
@NullMarked
package dev.holdfast.demo.picture;

import org.jspecify.annotations.NullMarked;
