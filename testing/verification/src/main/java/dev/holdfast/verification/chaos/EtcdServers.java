package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.ForcedSessionEnd;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** A three-member etcd cluster. At most one member is down at a time. */
final class EtcdServers implements StoreServers {

  private static final String SESSIONS = "hf/session/";

  private final EtcdCluster cluster = EtcdCluster.start();
  private final List<ForcedSessionEnd> forcedSessionEnds = new ArrayList<>();
  private final long ttlNanos;

  /** The leader at the last health check. */
  private EtcdServer leader = cluster.members().get(0);

  EtcdServers(Duration ttl) {
    this.ttlNanos = ttl.toNanos();
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(cluster.members().stream().map(EtcdServer::port));
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public Set<FaultKind> faults() {
    return EnumSet.of(
        FaultKind.SERVER_PAUSE,
        FaultKind.SERVER_RESTART,
        FaultKind.LEADER_MOVE,
        FaultKind.COMPACTION,
        FaultKind.REVOCATION);
  }

  @Override
  public boolean isHealthy() {
    leader = cluster.leader();
    String id = leader.raw().member();
    return cluster.members().stream().allMatch(member -> member.raw().leader().equals(id));
  }

  @Override
  public void addFaultSteps(FaultParameters params, FaultSequence fault) {
    // Usually targets the leader.
    EtcdServer member = params.random().nextInt(3) > 0 ? leader : params.pick(cluster.members());
    switch (params.kind()) {
      case SERVER_PAUSE -> fault.applyFor(params.duration(), member::pause, member::resume);
      case SERVER_RESTART -> fault.applyFor(params.duration(), member::kill, member::restart);
      // These faults are admin requests to the leader. If an election makes the request fail, the
      // fault is skipped.
      default -> fault.awaitOrSkip(Duration.ZERO, () -> runAdminOperation(params));
    }
  }

  private boolean runAdminOperation(FaultParameters params) {
    switch (params.kind()) {
      case LEADER_MOVE -> {
        EtcdServer next = params.pick(cluster.members().stream().filter(m -> m != leader).toList());
        leader.raw().moveLeader(next.raw().member());
      }
      case COMPACTION -> leader.raw().compact();
      case REVOCATION -> {
        return revoke(leader.raw(), params.slot().name());
      }
      default -> throw params.unsupported();
    }
    return true;
  }

  private boolean revoke(RawEtcd raw, String client) {
    for (RawEtcd.StoredKey session : raw.keys(SESSIONS)) {
      if (session.value().contains(" client=" + client + " ")) {
        long before = System.nanoTime();
        try {
          raw.revoke(session.lease());
        } finally {
          // A revocation that timed out may still have been applied.
          forcedSessionEnds.add(new ForcedSessionEnd(client, before, System.nanoTime() + ttlNanos));
        }
        return true;
      }
    }
    return false;
  }

  @Override
  public List<ForcedSessionEnd> forcedSessionEnds() {
    return List.copyOf(forcedSessionEnds);
  }

  @Override
  public List<String> leftovers() {
    return Stream.of("hf/lock/", "hf/semaphore/")
        .flatMap(prefix -> leader.raw().keys(prefix).stream())
        .map(RawEtcd.StoredKey::key)
        // The key that ends with a slash stores a semaphore's capacity and is permanent.
        .filter(key -> !key.endsWith("/"))
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
