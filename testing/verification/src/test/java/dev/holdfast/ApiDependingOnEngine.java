package dev.holdfast;

import dev.holdfast.engine.fixture.EngineDependingOnStore;

/**
 * Deliberately violates an architecture rule, so that ArchitectureTest can verify that the rule
 * fails.
 */
public final class ApiDependingOnEngine {
  EngineDependingOnStore engine;
}
