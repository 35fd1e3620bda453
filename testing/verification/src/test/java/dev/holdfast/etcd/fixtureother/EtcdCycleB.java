package dev.holdfast.etcd.fixtureother;

import dev.holdfast.etcd.fixture.EtcdCycleA;

/** Forms a package cycle on purpose, for ArchitectureTest. */
public final class EtcdCycleB {
  EtcdCycleA other;
}
