package dev.holdfast.zookeeper.connection;

import dev.holdfast.HoldfastException;
import dev.holdfast.StoreFinding;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.LinkageErrors;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TlsManagers;
import dev.holdfast.store.support.ConnectionReplacement;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.function.BiFunction;
import java.util.function.Consumer;
import javax.security.auth.login.Configuration;
import org.apache.zookeeper.Watcher;
import org.jspecify.annotations.Nullable;

/** Opens the sessions of one store. Thread-safe; no method blocks. */
public final class Connector {

  private final ZooKeeperOptions options;
  private final StoreContext context;
  private final ZooKeeperErrors errors;
  private final @Nullable Tls tls;
  private final ConnectionReplacement replacement;
  private final Set<Runnable> pendingOpenAborters = ConcurrentHashMap.newKeySet();
  private final Set<SessionHandle> handles = ConcurrentHashMap.newKeySet();
  private volatile boolean closed;

  /**
   * Creates a connector without connecting.
   *
   * @throws IllegalArgumentException if the certificates or the JAAS section are unusable
   */
  public Connector(ZooKeeperOptions options, StoreContext context) {
    this.options = options;
    this.context = context;
    errors = new ZooKeeperErrors(options);
    replacement = new ConnectionReplacement(context.time(), options.timeout());
    Optional<TlsManagers> managers = context.tlsFor(options.tls());
    tls = options.tls() ? new Tls(options, managers) : null;
    options.sasl().ifPresent(Connector::checkJaasSection);
  }

  /**
   * Runs each blocking task on a new thread of the client. Only connecting and disconnecting block,
   * and both are rare.
   */
  static Executor blockingExecutor(StoreContext context) {
    return task -> {
      Thread thread = new Thread(null, task, "holdfast-zookeeper-connect", 0, false);
      thread.setDaemon(true);
      context.threads().add(thread).start();
    };
  }

  private static void checkJaasSection(String section) {
    try {
      if (Configuration.getConfiguration().getAppConfigurationEntry(section) != null) {
        return;
      }
    } catch (SecurityException unreadable) {
      // The cause is dropped, because a syntax error quotes the JAAS file, which contains
      // passwords.
    }
    throw new IllegalArgumentException(
        "The JAAS section '"
            + section
            + "' is missing or unreadable; check sasl= and -Djava.security.auth.login.config=FILE");
  }

  /** The translator for this store's failures. */
  public ZooKeeperErrors errors() {
    return errors;
  }

  /**
   * Opens and authenticates a new session and checks the chroot, within the connect timeout.
   *
   * @param stateWatcher receives the session's state changes once it is open
   * @return the session; on failure, the future completes with a {@link HoldfastException}
   */
  public CompletableFuture<SessionHandle> open(Duration ttl, Watcher stateWatcher) {
    return open(options.endpoints(), errors, ttl, stateWatcher, reply -> {});
  }

  CompletableFuture<SessionHandle> open(
      List<Endpoint> servers,
      ZooKeeperErrors errors,
      Duration ttl,
      Watcher stateWatcher,
      Consumer<ServerProbe.Reply> onFound) {
    return withServer(
        servers,
        errors,
        (reply, result) -> {
          onFound.accept(reply);
          checkServer(reply, servers.size(), errors);
          return createHandle(servers, reply, errors, ttl, result).establish(stateWatcher);
        });
  }

  /**
   * Finds a server that accepts sessions, and continues with it, within the connect timeout.
   *
   * @param next receives the server's reply and this method's result; may block
   */
  <T> CompletableFuture<T> withServer(
      List<Endpoint> servers,
      ZooKeeperErrors errors,
      BiFunction<ServerProbe.Reply, CompletionStage<T>, CompletionStage<T>> next) {
    CompletableFuture<T> result = new CompletableFuture<>();
    Runnable abort = () -> result.completeExceptionally(closedFailure());
    pendingOpenAborters.add(abort);
    if (closed) {
      pendingOpenAborters.remove(abort);
      return CompletableFuture.failedFuture(closedFailure());
    }
    ServerProbe probe = new ServerProbe(options, tls);
    ServerSearch search = new ServerSearch(probe, errors, context);
    Duration connectTimeout = options.connectTimeout();
    Scheduler.Timer timer =
        context
            .timeouts()
            .schedule(
                () -> result.completeExceptionally(search.timeoutFailure(connectTimeout)),
                connectTimeout.toNanos());
    var unused =
        result.whenComplete((value, failure) -> {
          timer.cancel();
          probe.close();
          pendingOpenAborters.remove(abort);
        });
    unused =
        search
            .start(servers)
            .thenComposeAsync(reply -> next.apply(reply, result), blockingExecutor(context))
            .whenComplete((value, failure) -> {
              if (failure == null) {
                result.complete(value);
              } else if (!result.isDone()) {
                replacement.fail();
                result.completeExceptionally(errors.of(failure, ""));
              }
            });
    return result;
  }

  private static void checkServer(
      ServerProbe.Reply reply, int serverCount, ZooKeeperErrors errors) {
    if (reply.version().matches("3\\.[0-5]\\..*")) {
      throw errors.refused(
          "version " + reply.version() + " is too old; upgrade to 3.6 or later", "");
    }
    if (serverCount > 1 && reply.mode().equals("standalone")) {
      throw errors.refused(
          "%s:%d is a standalone server, so the others could grant the same lock; list only the members of one ensemble"
              .formatted(reply.address().getHostString(), reply.address().getPort()),
          "");
    }
  }

  /** Creates a handle that is closed if {@code result} fails or is cancelled. */
  private SessionHandle createHandle(
      List<Endpoint> servers,
      ServerProbe.Reply first,
      ZooKeeperErrors errors,
      Duration ttl,
      CompletionStage<SessionHandle> result) {
    ServerRotation rotation =
        new ServerRotation(servers, first.address(), options.connectTimeout());
    ConnectionCheck check = new ConnectionCheck(this, servers, rotation);
    try {
      SessionHandle handle =
          new SessionHandle(
              options, context, errors, ttl, rotation, new ClientConfig(options, tls), check);
      handles.add(handle);
      handle.stopped().thenRun(() -> handles.remove(handle));
      result.exceptionallyCompose(failure -> handle.close().thenApply(done -> handle));
      return handle;
    } catch (IOException e) {
      throw LinkageErrors.explain(e, "", options.address())
          .map(HoldfastException.class::cast)
          .orElseGet(() -> errors.unavailable("can't be reached: " + e.getMessage(), ""));
    }
  }

  /** Whether a session has just lost its server, and can continue on another one. */
  public boolean isSwitchingServers() {
    return options.endpoints().size() > 1
        && handles.stream().anyMatch(SessionHandle::isSwitchingServers);
  }

  public ConnectionReplacement replacement() {
    return replacement;
  }

  /** Checks each server, and that all belong to one ensemble. */
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return new ZooKeeperDoctor(this, options, context, ttl).run();
  }

  /** Stops all clients. Sessions that were not closed are left to expire. */
  public CompletableFuture<Void> close() {
    closed = true;
    pendingOpenAborters.forEach(Runnable::run);
    return CompletableFuture.allOf(
        handles.stream().map(SessionHandle::abandon).toArray(CompletableFuture<?>[]::new));
  }

  private HoldfastException closedFailure() {
    return errors.unavailable("is disconnected: the client was closed", "");
  }
}
