package dev.holdfast.guard.testing;

import dev.holdfast.guard.testing.Traits.Trait;

/** Keeps a replicated site for consecutive cases with the same store and privileges. */
final class Sites implements AutoCloseable {

  private final Cluster cluster;
  private final Applications applications;
  private Site site;
  private WritableReplica replica;
  private boolean granted;

  Sites(Cluster cluster, Applications applications) {
    this.cluster = cluster;
    this.applications = applications;
  }

  Examiner open(Case subject) {
    boolean needsGrant = subject.traits().has(Trait.REPLICATION_CLIENT);
    if (site == null || site.store != subject.store() || granted != needsGrant) {
      discard();
      granted = needsGrant;
      cluster.setReplicationClient(granted);
      site = new Site(cluster, subject.store());
      replica = new WritableReplica(site);
    }
    return new Examiner(subject, site, replica, applications);
  }

  /** A failed case may have stopped replication, which must not fail the next one too. */
  void discard() {
    try (Site unusedSite = site;
        WritableReplica unusedReplica = replica) {
      site = null;
      replica = null;
    }
  }

  @Override
  public void close() {
    discard();
  }
}
