package dev.holdfast.zookeeper;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.RestartableServer;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.zookeeper.ClientCnxn;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZKUtil;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

/**
 * Runs the store contract suite against ZooKeeper. Each instance has its own chroot; concurrent
 * tests share the servers.
 */
public abstract sealed class ZooKeeperUnderTest implements StoreUnderTest {
  /** A standalone server. */
  public static final class Single extends ZooKeeperUnderTest {
    public Single() {
      super(false, false);
    }
  }

  /** Three servers. */
  public static final class Ensemble extends ZooKeeperUnderTest {
    public Ensemble() {
      super(true, false);
    }

    /** Even after a sync, the leader can lack a write that a follower has acknowledged. */
    @Override
    public boolean hasStaleReads() {
      return true;
    }
  }

  /** A standalone server on which locks have Curator's paths. */
  public static final class Curator extends ZooKeeperUnderTest {
    public Curator() {
      super(false, true);
    }

    @Override
    public String uri() {
      return super.uri() + "&layout=curator&prefix=hf";
    }

    @Override
    public boolean hasFloor() {
      return false;
    }

    @Override
    public Set<Feature> requiredFeatures() {
      return Set.of();
    }

    @Override
    public Set<Capability> capabilities() {
      Set<Capability> all = super.capabilities();
      all.removeAll(Set.of(Capability.PLACES, Capability.UNITS, Capability.LATCHES));
      return all;
    }
  }

  private record Servers(
      String hosts, Consumer<ClientCnxn> expire, Runnable stop, AtomicInteger users) {}

  private static final Map<Boolean, Servers> SERVERS_BY_ENSEMBLE_FLAG = new ConcurrentHashMap<>();

  private final boolean ensemble;
  private final Servers servers;
  private final String chroot = "/" + UUID.randomUUID().toString().substring(0, 8);
  private final NodePaths paths;
  private final ZooKeeper raw;

  private ZooKeeperUnderTest(boolean ensemble, boolean curator) {
    this.ensemble = ensemble;
    paths = new NodePaths(chroot + "/hf", curator);
    servers =
        SERVERS_BY_ENSEMBLE_FLAG.compute(
            ensemble,
            (same, running) -> {
              Servers used = running == null ? start(ensemble) : running;
              used.users().incrementAndGet();
              return used;
            });
    raw = unchecked(() -> new ZooKeeper(servers.hosts(), 120_000, event -> {}));
    unchecked(
        () -> raw.create(chroot, new byte[0], ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT));
  }

  private static Servers start(boolean ensemble) {
    if (ensemble) {
      ZooKeeperEnsemble cluster = ZooKeeperEnsemble.start();
      return new Servers(
          cluster.hosts(),
          client -> unchecked(() -> takeOverAndClose(cluster, client)),
          cluster::close,
          new AtomicInteger());
    }
    InProcessServer standalone = InProcessServer.start();
    return new Servers(
        standalone.hostAndPort(),
        client -> standalone.expire(client.getSessionId()),
        standalone::close,
        new AtomicInteger());
  }

  @Override
  public String uri() {
    return "zookeeper://" + servers.hosts() + chroot + "?connectTimeout=1m";
  }

  @Override
  public boolean hasFloor() {
    return true;
  }

  @Override
  public Set<Feature> requiredFeatures() {
    return EnumSet.allOf(Feature.class);
  }

  @Override
  public Set<Capability> capabilities() {
    return EnumSet.complementOf(EnumSet.of(Capability.TOGETHER, Capability.EXACT_RELEASE));
  }

  /**
   * Lists the nodes that remain in the store. Ignores empty containers, permits nodes and the state
   * of a finished latch, which are documented to remain.
   */
  @Override
  public List<String> leftovers() {
    List<String> leftovers = new ArrayList<>();
    sync();
    for (String top : list(paths.root())) {
      String path = paths.root() + "/" + top;
      if (!path.equals(paths.sessions())) {
        collectLeftovers(path, leftovers);
      }
    }
    return leftovers;
  }

  /**
   * Adds the leftover nodes below a path. Also removes empty containers, which keeps the next
   * traversal short.
   */
  private void collectLeftovers(String path, List<String> leftovers) {
    List<String> children = list(path);
    for (String child : children) {
      if (!child.contains("~")) {
        collectLeftovers(path + "/" + child, leftovers);
      } else if (!child.startsWith("round~")
          && !(child.startsWith("instance~") && children.contains("permits"))) {
        leftovers.add(path + "/" + child);
      }
    }
    boolean top = Stream.of(ResourceKind.values()).map(paths::of).anyMatch(path::equals);
    if (children.isEmpty() && !top && !path.endsWith("/permits") && !path.endsWith("/state")) {
      raw.delete(path, -1, (rc, same, ctx) -> {}, null);
    }
  }

  private List<String> children(String path) {
    sync();
    return list(path);
  }

  private void sync() {
    if (ensemble) {
      raw.sync(chroot, (rc, same, ctx) -> {}, null);
    }
  }

  private List<String> list(String path) {
    return unchecked(() -> {
      try {
        return raw.getChildren(path, false);
      } catch (KeeperException.NoNodeException missing) {
        return List.of();
      }
    });
  }

  @Override
  public int awaiting(ResourceId latch) {
    return (int)
        children(paths.of(latch)).stream().filter(name -> name.startsWith("await~")).count();
  }

  @Override
  public List<String> sessions() {
    return children(paths.sessions()).stream().filter(name -> !name.contains("~")).toList();
  }

  /**
   * Expires the session on the server, and waits until the client has reconnected and detected the
   * expiry.
   */
  @Override
  public void endSession(String sessionId) {
    for (Thread thread : Thread.getAllStackTraces().keySet()) {
      if (thread.getClass().getName().equals(ClientCnxn.class.getName() + "$SendThread")) {
        ClientCnxn client = unchecked(() -> clientOf(thread));
        if (NodePaths.sessionId(client.getSessionId()).equals(sessionId)) {
          servers.expire().accept(client);
          Waits.await("the client to learn of the expiry")
              .until(() -> {
                // Skips the random pause before the reconnect.
                if (thread.getState() == Thread.State.TIMED_WAITING) {
                  thread.interrupt();
                }
                return !thread.isAlive();
              });
        }
      }
    }
  }

  /**
   * Connects with the session's ID and closes it. Repeats until the session has expired, because
   * its owner may reconnect in between.
   */
  private static boolean takeOverAndClose(ZooKeeperEnsemble cluster, ClientCnxn owner)
      throws Exception {
    long id = owner.getSessionId();
    byte[] password = owner.getSessionPasswd();
    while (true) {
      CompletableFuture<Watcher.Event.KeeperState> state = new CompletableFuture<>();
      ZooKeeper takeover =
          new ZooKeeper(
              cluster.hosts(), 30_000, event -> state.complete(event.getState()), id, password);
      boolean ended = state.get(1, TimeUnit.MINUTES) == Watcher.Event.KeeperState.Expired;
      takeover.close();
      if (ended) {
        return true;
      }
    }
  }

  private static ClientCnxn clientOf(Thread sender) throws ReflectiveOperationException {
    Field outer = sender.getClass().getDeclaredField("this$0");
    outer.setAccessible(true);
    return (ClientCnxn) outer.get(sender);
  }

  @Override
  public void forget(ResourceId resource) {
    if (!children(paths.of(resource)).isEmpty()) {
      unchecked(() -> ZKUtil.deleteRecursive(raw, paths.of(resource), 1000));
    }
  }

  @Override
  public Optional<RestartableServer> startRestartable() {
    ZooKeeperNode node = ZooKeeperNode.start();
    Runnable restart =
        () -> {
          node.kill();
          node.restart();
          node.awaitReady();
        };
    return Optional.of(
        RestartableServer.of(node.uri() + "?connectTimeout=1m", restart, node::close));
  }

  @Override
  public void close() {
    unchecked(() -> raw.close(10_000));
    SERVERS_BY_ENSEMBLE_FLAG.computeIfPresent(
        ensemble,
        (same, running) -> {
          if (running.users().decrementAndGet() > 0) {
            return running;
          }
          running.stop().run();
          return null;
        });
  }

  private static <T> T unchecked(Callable<T> call) {
    try {
      return call.call();
    } catch (Exception failure) {
      throw new IllegalStateException(failure);
    }
  }
}
