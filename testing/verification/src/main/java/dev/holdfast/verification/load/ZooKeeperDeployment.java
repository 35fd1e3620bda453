package dev.holdfast.verification.load;

import dev.holdfast.testing.server.ZooKeeperNode;
import dev.holdfast.verification.chaos.ProxyNetwork;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.ZooKeeper;

/** One ZooKeeper server, which removes empty container nodes without its usual rate limit. */
final class ZooKeeperDeployment implements Deployment {

  private static final String RECEIVED = "Received: ";

  private final ZooKeeperNode server =
      ZooKeeperNode.start("-Dznode.container.maxPerMinute=1000000");

  /** The number of requests sent by {@link #keys}, which {@link #commands} excludes. */
  private long listingRequests;

  @Override
  public String uri() {
    return server.uri();
  }

  @Override
  public ProxyNetwork createNetwork() {
    return ProxyNetwork.ofBytes(Stream.of(server.port()));
  }

  @Override
  public long commands() {
    String line =
        server.command("srvr").lines().filter(l -> l.startsWith(RECEIVED)).findAny().orElseThrow();
    return Long.parseLong(line.substring(RECEIVED.length())) - listingRequests;
  }

  @Override
  public Keys keys() {
    List<String> sessions = new ArrayList<>();
    List<String> locks = new ArrayList<>();
    try (ZooKeeper client = server.client()) {
      for (String leaf : leaves(client, "/hf")) {
        (leaf.startsWith("/hf/session") ? sessions : locks).add(leaf);
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException("Interrupted while listing nodes", e);
    } catch (IOException | KeeperException e) {
      throw new IllegalStateException("Could not list the nodes", e);
    }
    return new Keys(sessions, locks, 0);
  }

  private List<String> leaves(ZooKeeper client, String path)
      throws InterruptedException, KeeperException {
    List<String> children;
    try {
      listingRequests++;
      children = client.getChildren(path, false);
    } catch (KeeperException.NoNodeException removed) {
      return List.of();
    }
    if (children.isEmpty()) {
      return List.of(path);
    }
    List<String> leaves = new ArrayList<>();
    for (String child : children) {
      leaves.addAll(leaves(client, path + "/" + child));
    }
    return List.copyOf(leaves);
  }

  @Override
  public void close() {
    server.close();
  }
}
