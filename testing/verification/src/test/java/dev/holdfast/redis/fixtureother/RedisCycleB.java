package dev.holdfast.redis.fixtureother;

import dev.holdfast.redis.fixture.RedisCycleA;

/** Deliberately forms a package cycle, so that ArchitectureTest can verify that it is detected. */
public final class RedisCycleB {
  RedisCycleA other;
}
