package dev.holdfast.jdbc.fixtureother;

import dev.holdfast.jdbc.fixture.JdbcCycleA;

/** Deliberately forms a package cycle, so that ArchitectureTest can verify that it is detected. */
public final class JdbcCycleB {
  JdbcCycleA other;
}
