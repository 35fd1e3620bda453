package dev.holdfast.engine.fixtureother;

import dev.holdfast.engine.fixture.EngineCycleA;

/** Breaks a rule of the architecture on purpose; ArchitectureTest sees that it is found. */
public final class EngineCycleB {
  EngineCycleA one;
}
