/** Flow control between the engine and any store: load delays or refuses acquisitions, no more. */
@NullMarked
package dev.holdfast.engine.flow;

import org.jspecify.annotations.NullMarked;
