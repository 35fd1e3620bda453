/**
 * Flow control between the engine and a store. Overload delays or rejects acquisitions, and does
 * not affect held leases.
 */
@NullMarked
package dev.holdfast.engine.flow;

import org.jspecify.annotations.NullMarked;
