/** One local queue per lock name in use: waiters, store requests and local handoff. */
@NullMarked
package dev.holdfast.engine.queue;

import org.jspecify.annotations.NullMarked;
