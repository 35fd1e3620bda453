package dev.holdfast.zookeeper.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Probes;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreCheck;
import dev.holdfast.spi.StoreContext;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.ZooDefs;

/**
 * Checks the health and configuration of the servers for {@code LockClient.diagnose()}, opening a
 * session on each. An instance runs once. Blocking calls run on dedicated threads.
 */
final class ZooKeeperDoctor {

  private final Connector connector;
  private final ZooKeeperOptions options;
  private final StoreContext context;
  private final Duration ttl;
  private final List<SessionHandle> opened = new CopyOnWriteArrayList<>();
  private final List<SessionHandle> healthy = new CopyOnWriteArrayList<>();

  ZooKeeperDoctor(
      Connector connector, ZooKeeperOptions options, StoreContext context, Duration ttl) {
    this.connector = connector;
    this.options = options;
    this.context = context;
    this.ttl = ttl;
  }

  CompletionStage<List<StoreFinding>> run() {
    return Probes.all(options.endpoints().stream().map(this::checkServer).toList())
        .thenApplyAsync(
            found ->
                healthy.isEmpty()
                    ? found
                    : Stream.concat(found.stream(), Stream.of(checkReplication(), checkAcl()))
                        .toList(),
            Connector.blockingExecutor(context))
        .thenCompose(found ->
            CompletableFuture.allOf(
                    opened.stream().map(SessionHandle::close).toArray(CompletableFuture<?>[]::new))
                .thenApply(closed -> found));
  }

  private CompletionStage<List<StoreFinding>> checkServer(Endpoint endpoint) {
    String server = endpoint.toString();
    ZooKeeperErrors errors = new ZooKeeperErrors(options, "ZooKeeper at " + server);
    CompletableFuture<ServerProbe.Reply> reply = new CompletableFuture<>();
    return connector
        .open(List.of(endpoint), errors, ttl, event -> {}, reply::complete)
        .thenCompose(handle -> {
          opened.add(handle);
          return Probes.latency(
                  server,
                  () -> sync(handle),
                  context.time(),
                  handle.sessionTimeout(),
                  options.timeout())
              .thenCombine(
                  reply,
                  (latency, status) -> {
                    healthy.add(handle);
                    return List.of(
                        checkVersion(server, status), checkSessionTimeout(server, handle), latency);
                  });
        })
        .exceptionally(failure ->
            List.of(new StoreCheck("connection", server).unusable(errors.of(failure, ""))));
  }

  /** Sends a {@code sync}, which makes a round trip through the leader. */
  private CompletableFuture<Void> sync(SessionHandle handle) {
    CompletableFuture<Void> result = new CompletableFuture<>();
    Scheduler.Timer timer =
        context
            .timeouts()
            .schedule(
                () -> result.completeExceptionally(new TimeoutException()),
                options.timeout().toNanos());
    handle
        .zk()
        .sync(
            "/",
            (code, path, _) -> {
              timer.cancel();
              if (code == Code.OK.intValue()) {
                result.complete(null);
              } else {
                result.completeExceptionally(KeeperException.create(Code.get(code), "/"));
              }
            },
            null);
    return result;
  }

  private static StoreFinding checkVersion(String server, ServerProbe.Reply reply) {
    StoreCheck check = new StoreCheck("version", server);
    return reply.version().isEmpty()
        ? check.problem(
            Status.UNKNOWN,
            "the srvr command is disabled",
            "Servers before 3.6 are not supported.",
            "Add srvr to 4lw.commands.whitelist.")
        : check.ok(reply.version() + ", " + reply.mode());
  }

  private StoreFinding checkSessionTimeout(String server, SessionHandle handle) {
    StoreCheck check = new StoreCheck("session", server);
    String granted = "granted a timeout of " + DurationText.of(handle.sessionTimeout());
    return handle.sessionTimeout().toMillis() == ttl.toMillis()
        ? check.ok(granted)
        : check.problem(
            Status.WARNING,
            granted + " for a TTL of " + DurationText.of(ttl),
            "Leases and crash recovery use the granted timeout.",
            "Change the TTL, or minSessionTimeout and maxSessionTimeout on every server.");
  }

  private StoreFinding checkReplication() {
    StoreCheck check = new StoreCheck("replication", "");
    try {
      if (!serversShareData()) {
        return check.problem(
            Status.UNSAFE,
            "the address lists servers of different ensembles",
            "Each ensemble can grant the same lock.",
            "List only the members of one ensemble.");
      }
      String config =
          new String(healthy.get(0).zk().getConfig(false, null), StandardCharsets.UTF_8);
      long voters =
          Math.max(1, config.lines().filter(line -> line.contains(":participant")).count());
      String detail = "voting members: " + voters;
      if (voters < 3) {
        return check.problem(
            Status.WARNING,
            detail,
            "The failure of one server stops all locks.",
            "Run three or five servers.");
      }
      int listed = options.endpoints().size();
      return listed >= voters
          ? check.ok(detail)
          : check.problem(
              Status.WARNING,
              detail + ", in the address: " + listed,
              "Sessions cannot fail over to the other servers.",
              "List every server in the address.");
    } catch (KeeperException | InterruptedException e) {
      return check.problem(
          Status.UNKNOWN,
          String.valueOf(connector.errors().of(e, "").getMessage()),
          "Servers of different ensembles would go unnoticed.",
          "Compare the output of 'zkCli.sh config' on all servers.");
    }
  }

  /**
   * Ensembles have no ID, so this creates a node through one server and checks that every server
   * has it.
   */
  private boolean serversShareData() throws KeeperException, InterruptedException {
    String testNodePath = "/holdfast-doctor-" + UUID.randomUUID();
    SessionHandle first = healthy.get(0);
    first.zk().create(testNodePath, new byte[0], first.acl(), CreateMode.EPHEMERAL);
    for (SessionHandle handle : healthy) {
      try {
        // A write, so that a lagging follower cannot miss the node.
        handle.zk().setData(testNodePath, new byte[0], -1);
      } catch (KeeperException.NoNodeException otherEnsemble) {
        // The node may also be missing because its session expired. In that case this delete
        // throws, which prevents a false finding.
        first.zk().delete(testNodePath, -1);
        return false;
      }
    }
    return true;
  }

  private StoreFinding checkAcl() {
    StoreCheck check = new StoreCheck("acl", "");
    boolean open =
        healthy.get(0).acl().stream()
            .anyMatch(entry ->
                entry.getId().equals(ZooDefs.Ids.ANYONE_ID_UNSAFE)
                    && (entry.getPerms() & ~ZooDefs.Perms.READ) != 0);
    String detail = open ? "any client can modify new nodes" : "new nodes are protected";
    return open && options.authenticated()
        ? check.problem(
            Status.WARNING,
            detail,
            "The credentials protect nothing: a client without them can delete a held lock.",
            "Use a chroot with a restricted ACL, and omit acl=open.")
        : check.ok(detail);
  }
}
