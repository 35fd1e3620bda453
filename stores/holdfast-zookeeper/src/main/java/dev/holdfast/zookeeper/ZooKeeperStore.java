package dev.holdfast.zookeeper;

import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.RevocationValue;
import dev.holdfast.store.support.ReplacesConnections;
import dev.holdfast.zookeeper.admin.Inspector;
import dev.holdfast.zookeeper.admin.Lister;
import dev.holdfast.zookeeper.admin.Revoker;
import dev.holdfast.zookeeper.admin.Sweeper;
import dev.holdfast.zookeeper.connection.Connector;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import dev.holdfast.zookeeper.layout.NodePaths;
import dev.holdfast.zookeeper.session.ActivityNodes;
import dev.holdfast.zookeeper.session.Sessions;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/**
 * A ZooKeeper server or ensemble as a lock store. Thread-safe.
 *
 * <p>With {@code layout=curator}, it supports only exclusive locks.
 */
final class ZooKeeperStore implements LockStore, ReplacesConnections {
  private final ZooKeeperOptions options;
  private final StoreContext context;
  private final NodePaths paths;
  private final Connector connector;
  private final Sessions sessions;
  private final Sweeper sweeper;

  ZooKeeperStore(ZooKeeperOptions options, StoreContext context) {
    this.options = options;
    this.context = context;
    this.paths =
        new NodePaths(
            options.prefix().isEmpty() ? "" : "/" + options.prefix(), options.curatorLayout());
    this.connector = new Connector(options, context);
    this.sessions = new Sessions(connector, options, paths, context);
    this.sweeper = new Sweeper(context.scheduler(), sessions::anyOpen);
  }

  @Override
  public String kind() {
    return "zookeeper";
  }

  @Override
  public String location() {
    return options.location();
  }

  @Override
  public String address() {
    return options.address();
  }

  @Override
  public String description() {
    return options.description();
  }

  @Override
  public void checkName(String name) {
    paths.checkName(name, options.chroot());
  }

  @Override
  public Duration commandTimeout() {
    return options.timeout();
  }

  @Override
  public boolean notifiesHolders() {
    return !options.curatorLayout();
  }

  /** Whether shared locks, semaphores and latches are supported. */
  @Override
  public boolean sharesUnits() {
    return !paths.curatorLayout();
  }

  /** Returns the advice to show when shared locks, semaphores or latches are unsupported. */
  @Override
  public String elsewhere() {
    return paths.curatorLayout() ? "a client without layout=curator supports that" : "";
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return connector.diagnose(ttl);
  }

  @Override
  public boolean isSwitchingServers() {
    return connector.isSwitchingServers();
  }

  @Override
  public Replacement replacement() {
    return connector.replacement().state();
  }

  @Override
  public CompletionStage<Void> connect() {
    return sessions.query("", calls -> completedFuture(null));
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    if (!paths.curatorLayout()) {
      sweeper.start();
    }
    return sessions.open(ttl, listener);
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return sessions.query(resource.name(), calls -> new Inspector(calls).inspect(resource));
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return sessions.query(resource.name(), calls -> new Inspector(calls).inspectHead(resource));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return paths.curatorLayout()
        ? failedFuture(
            connector
                .errors()
                .refused(
                    "layout=curator has no semaphores; use the default layout", semaphore.name()))
        : sessions.query(semaphore.name(), calls -> new Inspector(calls).permits(semaphore));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return sessions.query("", calls -> new Lister(calls, pattern, cursor).page());
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    return sessions.query("", calls -> ActivityNodes.read(calls, limit));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    RevocationValue revocation =
        new RevocationValue(resource, token, force, EntryValue.clientIdentity(context));
    return sessions.query(resource.name(), calls -> new Revoker(calls, revocation, sequence).run());
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return sessions.run("", calls -> calls.floor().highestSequence());
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    if (paths.curatorLayout()) {
      String reason =
          "layout=curator does not support raising tokens, because its nodes are shared with other programs; use the default layout";
      return failedFuture(connector.errors().refused(reason, ""));
    }
    return sessions.run("", calls -> calls.floor().raise(floor));
  }

  @Override
  public CompletionStage<Void> close() {
    sweeper.close();
    return sessions.close();
  }
}
