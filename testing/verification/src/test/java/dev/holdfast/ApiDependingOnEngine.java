package dev.holdfast;

import dev.holdfast.engine.fixture.EngineDependingOnStore;

/** Breaks a rule of the architecture on purpose; ArchitectureTest sees that it is found. */
public final class ApiDependingOnEngine {
  EngineDependingOnStore engine;
}
