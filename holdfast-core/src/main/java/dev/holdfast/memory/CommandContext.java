package dev.holdfast.memory;

import dev.holdfast.memory.model.LockSpace;
import dev.holdfast.memory.model.Moment;

/**
 * The context of one command (an atomic operation) of the in-memory store. Valid only while the
 * {@link MemorySpace}'s mutex is held.
 *
 * @param space the state that all clients of the store share
 * @param model the sessions, locks and latches in that state
 * @param now the time at which the command executes
 */
record CommandContext(MemorySpace space, LockSpace model, Moment now) {}
