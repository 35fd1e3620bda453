package dev.holdfast.engine.fixtureother;

import dev.holdfast.engine.fixture.EngineCycleA;

/** Deliberately forms a package cycle, so that ArchitectureTest can verify that it is detected. */
public final class EngineCycleB {
  EngineCycleA one;
}
