package dev.holdfast.testing.server;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** A cluster of three real etcd processes. It dies with this JVM. */
public final class EtcdCluster implements AutoCloseable {

  private static final int MEMBERS = 3;

  private final List<EtcdServer> members = new ArrayList<>();

  private EtcdCluster() {}

  /**
   * Starts a cluster and waits until it has a leader.
   *
   * @return the running cluster
   */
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
    // A token of its own: a member of another cluster that has had these ports is refused.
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

  /**
   * The members.
   *
   * @return all three, running or not
   */
  public List<EtcdServer> members() {
    return List.copyOf(members);
  }

  /**
   * The member that leads, asked of those that answer.
   *
   * @return the leader
   * @throws IllegalStateException if there is none at the moment
   */
  public EtcdServer leader() {
    for (EtcdServer member : members) {
      try {
        if (member.raw().leader().equals(member.raw().member())) {
          return member;
        }
      } catch (UncheckedIOException unreachable) {
        // Then it is none that one could use.
      }
    }
    throw new IllegalStateException("The cluster has no leader at the moment");
  }

  /**
   * The address as a URI that names all members.
   *
   * @return {@code etcd://…}
   */
  public String uri() {
    return "etcd://" + String.join(",", members.stream().map(EtcdServer::hostAndPort).toList());
  }

  /** Kills the members and deletes their folders. */
  @Override
  public void close() {
    members.forEach(EtcdServer::close);
  }
}
