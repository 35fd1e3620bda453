package dev.holdfast.etcd.fixtureother;

import dev.holdfast.etcd.fixture.EtcdCycleA;

/** Deliberately forms a package cycle, so that ArchitectureTest can verify that it is detected. */
public final class EtcdCycleB {
  EtcdCycleA other;
}
