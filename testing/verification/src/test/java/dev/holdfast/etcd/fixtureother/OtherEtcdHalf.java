package dev.holdfast.etcd.fixtureother;

import dev.holdfast.etcd.fixture.EtcdHalf;

/** Forms a package cycle on purpose, for ArchitectureTest. */
public final class OtherEtcdHalf {
  EtcdHalf other;
}
