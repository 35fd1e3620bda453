/** Injects network faults in front of any store, either scripted or drawn from a seed. */
@NullMarked
package dev.holdfast.tck.fault;

import org.jspecify.annotations.NullMarked;
