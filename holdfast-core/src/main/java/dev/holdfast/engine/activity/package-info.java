/** Reports of long holds and waits, which correct inspections and reveal deadlocks. */
@NullMarked
package dev.holdfast.engine.activity;

import org.jspecify.annotations.NullMarked;
