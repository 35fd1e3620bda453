package dev.holdfast.memory;

import dev.holdfast.memory.model.LockSpace;
import dev.holdfast.memory.model.Moment;

/** The state and time that a command works with. Valid only while the space's mutex is held. */
record CommandContext(MemorySpace space, LockSpace model, Moment now) {}
