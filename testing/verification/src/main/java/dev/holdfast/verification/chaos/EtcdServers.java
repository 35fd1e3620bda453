package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.ForcedEnd;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd;
import java.time.Duration;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Three members of an etcd cluster, of which one at a time may be down. */
final class EtcdServers implements Servers {

  private static final String SESSIONS = "hf/session/";

  private final EtcdCluster cluster = EtcdCluster.start();
  private final List<ForcedEnd> forced = new ArrayList<>();
  private final long ttlNanos;

  /** As of the last health check. */
  private EtcdServer leader = cluster.members().get(0);

  EtcdServers(Duration ttl) {
    this.ttlNanos = ttl.toNanos();
  }

  @Override
  public Network network() {
    return Network.ofBytes(cluster.members().stream().map(EtcdServer::port));
  }

  @Override
  public String uri() {
    return cluster.uri();
  }

  @Override
  public Set<Mischief> faults() {
    return EnumSet.of(
        Mischief.SERVER_PAUSE,
        Mischief.SERVER_RESTART,
        Mischief.LEADER_MOVE,
        Mischief.COMPACTION,
        Mischief.REVOCATION);
  }

  @Override
  public boolean isHealthy() {
    leader = cluster.leader();
    String id = leader.raw().member();
    return cluster.members().stream().allMatch(member -> member.raw().leader().equals(id));
  }

  @Override
  public void plan(Draw draw, Fault fault) {
    EtcdServer member = draw.random().nextInt(3) > 0 ? leader : draw.oneOf(cluster.members());
    switch (draw.mischief()) {
      case SERVER_PAUSE -> fault.lasting(draw.time(), member::pause, member::resume);
      case SERVER_RESTART -> fault.lasting(draw.time(), member::kill, member::restart);
      // A request to the leader fails if an election intervenes.
      default -> fault.orMiss(Duration.ZERO, () -> administer(draw));
    }
  }

  private boolean administer(Draw draw) {
    switch (draw.mischief()) {
      case LEADER_MOVE -> {
        EtcdServer next = draw.oneOf(cluster.members().stream().filter(m -> m != leader).toList());
        leader.raw().moveLeader(next.raw().member());
      }
      case COMPACTION -> leader.raw().compact();
      case REVOCATION -> {
        return revoke(leader.raw(), draw.post().name());
      }
      default -> throw draw.unsupported();
    }
    return true;
  }

  private boolean revoke(RawEtcd raw, String client) {
    for (RawEtcd.Stored session : raw.keys(SESSIONS)) {
      if (session.value().contains(" client=" + client + " ")) {
        long before = System.nanoTime();
        try {
          raw.revoke(session.lease());
        } finally {
          // A revocation that timed out may still have been applied.
          forced.add(new ForcedEnd(client, before, System.nanoTime() + ttlNanos));
        }
        return true;
      }
    }
    return false;
  }

  @Override
  public List<ForcedEnd> forced() {
    return List.copyOf(forced);
  }

  @Override
  public List<String> leftovers() {
    return Stream.of("hf/lock/", "hf/semaphore/")
        .flatMap(prefix -> leader.raw().keys(prefix).stream())
        .map(RawEtcd.Stored::key)
        // A semaphore's capacity stays.
        .filter(key -> !key.endsWith("/"))
        .toList();
  }

  @Override
  public void close() {
    cluster.close();
  }
}
