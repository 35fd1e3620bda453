package dev.holdfast.testing.server;

import static dev.holdfast.testing.server.ZooKeeperNode.HOST;
import static org.awaitility.Awaitility.await;

import dev.holdfast.testing.proxy.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** Three real ZooKeeper servers. Only one thread at a time may inject faults. */
public final class ZooKeeperEnsemble implements AutoCloseable {

  private static final int SIZE = 3;

  /** The proxies through which one member connects to another. */
  private record PeerLink(int from, int to, TcpProxy quorum, TcpProxy election) {
    Stream<TcpProxy> proxies() {
      return Stream.of(quorum, election);
    }
  }

  private final List<ZooKeeperNode> members = new ArrayList<>();
  private final List<PeerLink> links = new ArrayList<>();
  private final int[] ports = IntStream.generate(Ports::free).limit(2 * SIZE).toArray();

  private ZooKeeperEnsemble() {}

  /**
   * Starts the servers, with settings as for {@link ZooKeeperNode}, and waits until all accept
   * sessions.
   */
  public static ZooKeeperEnsemble start(String... settings) {
    return launch(false, settings);
  }

  /** Like {@link #start}, with proxies between the servers for {@link #isolate}. */
  public static ZooKeeperEnsemble startPartitionable(String... settings) {
    return launch(true, settings);
  }

  private static ZooKeeperEnsemble launch(boolean proxied, String... settings) {
    ZooKeeperEnsemble ensemble = new ZooKeeperEnsemble();
    try {
      if (proxied) {
        ensemble.createLinks();
      }
      for (int i = 0; i < SIZE; i++) {
        ensemble.members.add(new ZooKeeperNode(i + 1, false, ensemble.config(i, settings)));
      }
      ensemble.awaitReady();
      return ensemble;
    } catch (RuntimeException | Error e) {
      ensemble.close();
      throw e;
    }
  }

  private void createLinks() {
    for (int from = 0; from < SIZE; from++) {
      for (int to = 0; to < SIZE; to++) {
        if (from != to) {
          links.add(
              new PeerLink(
                  from,
                  to,
                  TcpProxy.ofBytes(HOST, quorumPort(to)),
                  TcpProxy.ofBytes(HOST, electionPort(to))));
        }
      }
    }
    // During an election, a server announces its own election address, and its peer would connect
    // to that address and bypass the proxy. The announcement is therefore rewritten to the proxy's
    // address. All ports have five digits, so the message keeps its length.
    for (PeerLink link : links) {
      String direct = HOST + ":" + electionPort(link.from);
      String proxied = HOST + ":" + link(link.to, link.from).orElseThrow().election.port();
      // Followers may connect to a new leader before it is listening, so the proxy waits for the
      // leader's port.
      link.quorum.awaitServer(Duration.ofSeconds(1));
      link.election.rewriteChunks(bytes ->
          new String(bytes, StandardCharsets.ISO_8859_1)
              .replace(direct, proxied)
              .getBytes(StandardCharsets.ISO_8859_1));
    }
  }

  private int quorumPort(int member) {
    return ports[member];
  }

  private int electionPort(int member) {
    return ports[SIZE + member];
  }

  private Optional<PeerLink> link(int from, int to) {
    return links.stream().filter(link -> link.from == from && link.to == to).findFirst();
  }

  private List<String> config(int member, String... settings) {
    List<String> config =
        new ArrayList<>(
            List.of("initLimit=50", "syncLimit=30", "fastleader.maxNotificationInterval=1000"));
    for (int to = 0; to < SIZE; to++) {
      String route =
          link(member, to)
              .map(link -> link.quorum.port() + ":" + link.election.port())
              .orElse(quorumPort(to) + ":" + electionPort(to));
      config.add("server." + (to + 1) + "=" + HOST + ":" + route);
    }
    config.addAll(List.of(settings));
    return config;
  }

  /**
   * Waits until all three members accept sessions. After a restart, call this before killing
   * another member, or the quorum is lost.
   */
  public void awaitReady() {
    members.forEach(ZooKeeperNode::awaitReady);
  }

  /**
   * Replaces all members with empty ones on the same ports, and waits until they accept sessions.
   * The leader epoch and the zxids start again.
   */
  public void rebuild() {
    members.forEach(ZooKeeperNode::killAndErase);
    members.forEach(ZooKeeperNode::restart);
    awaitReady();
  }

  /** All three members, running or not. */
  public List<ZooKeeperNode> members() {
    return List.copyOf(members);
  }

  /** Waits for a member that reports itself as the leader. */
  public ZooKeeperNode leader() {
    return await("a ZooKeeper leader")
        .pollInSameThread()
        .pollDelay(Duration.ZERO)
        .atMost(ZooKeeperNode.READY_TIMEOUT)
        .until(
            () -> members.stream().filter(member -> member.mode().equals("leader")).findFirst(),
            Optional::isPresent)
        .orElseThrow();
  }

  /** Silently cuts a member off from the other two. Clients still reach it. */
  public void isolate(ZooKeeperNode member) {
    if (links.isEmpty()) {
      throw new IllegalStateException("Start the ensemble with startPartitionable");
    }
    int index = members.indexOf(member);
    links.stream()
        .filter(link -> link.from == index || link.to == index)
        .flatMap(PeerLink::proxies)
        .forEach(TcpProxy::blackHole);
  }

  /** Ends all partitions. */
  public void heal() {
    links.stream().flatMap(PeerLink::proxies).forEach(TcpProxy::heal);
  }

  /** The connect string of all members. */
  public String hosts() {
    return String.join(",", members.stream().map(ZooKeeperNode::hostAndPort).toList());
  }

  public String uri() {
    return "zookeeper://" + hosts();
  }

  @Override
  public void close() {
    members.forEach(ZooKeeperNode::close);
    links.stream().flatMap(PeerLink::proxies).forEach(TcpProxy::close);
  }
}
