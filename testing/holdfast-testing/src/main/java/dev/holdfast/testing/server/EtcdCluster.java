package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A cluster of three real etcd processes, which are killed when this JVM exits. */
public final class EtcdCluster implements AutoCloseable {

  private static final int MEMBERS = 3;

  private final List<EtcdServer> members = new ArrayList<>();

  private EtcdCluster() {}

  /** Starts a cluster and waits until it has a leader. */
  public static EtcdCluster start() {
    EtcdCluster cluster = new EtcdCluster();
    try {
      cluster.launch();
      return cluster;
    } catch (IOException e) {
      cluster.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException | Error e) {
      cluster.close();
      throw e;
    }
  }

  private void launch() throws IOException {
    List<Integer> peerPorts = new ArrayList<>();
    List<String> names = new ArrayList<>();
    for (int i = 0; i < MEMBERS; i++) {
      peerPorts.add(Ports.free());
      names.add("m" + i + "=" + EtcdServer.peerUrl(peerPorts.get(i)));
    }
    // A unique cluster token makes etcd reject members of an earlier cluster that used the same
    // ports.
    List<String> options =
        List.of(
            "--initial-cluster",
            String.join(",", names),
            "--initial-cluster-token",
            UUID.randomUUID().toString());
    for (int i = 0; i < MEMBERS; i++) {
      members.add(
          new EtcdServer(
              "m" + i, EtcdServer.createFolder(), Ports.free(), peerPorts.get(i), options, null));
    }
    for (EtcdServer member : members) {
      if (!member.awaitReady()) {
        throw new IllegalStateException("A member did not start:\n" + member.logTail());
      }
    }
  }

  /** All three members, running or not. */
  public List<EtcdServer> members() {
    return List.copyOf(members);
  }

  /**
   * Returns the reachable member that reports itself as the leader.
   *
   * @throws IllegalStateException if there is currently none
   */
  public EtcdServer leader() {
    for (EtcdServer member : members) {
      try {
        if (member.raw().leader().equals(member.raw().member())) {
          return member;
        }
      } catch (UncheckedIOException unreachable) {
        // An unreachable member is not a usable leader.
      }
    }
    throw new IllegalStateException("The cluster has no leader at the moment");
  }

  /** The {@code etcd://} address that lists all members. */
  public String uri() {
    return "etcd://" + String.join(",", members.stream().map(EtcdServer::hostAndPort).toList());
  }

  /** Kills the members and deletes their folders. */
  @Override
  public void close() {
    members.forEach(EtcdServer::close);
  }
}
