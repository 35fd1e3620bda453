package dev.holdfast.etcd.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.ClientThreads;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.nio.NioEventLoopGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.grpc.netty.shaded.io.netty.util.concurrent.DefaultThreadFactory;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.logging.Level;
import java.util.logging.Logger;

/**
 * Holds the members of a cluster, and chooses one for each call. All connections share one network
 * thread. A second thread resolves host names and reads certificates, which may block.
 */
final class Members {

  /**
   * This gRPC logger is silenced because it logs the available socket types at INFO level on the
   * first connection.
   */
  private static final Logger TCP_METRICS_LOGGER =
      Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.TcpMetrics");

  static {
    if (TCP_METRICS_LOGGER.getLevel() == null) {
      TCP_METRICS_LOGGER.setLevel(Level.WARNING);
    }
  }

  private static final long STOP_WAIT_MILLIS = 1_000;

  private final EventLoopGroup eventLoop;
  private final DefaultEventExecutorGroup resolverExecutor;
  private final List<Member> members = new ArrayList<>();

  /** The member that calls go to, until it fails. */
  private final AtomicInteger preferredIndex = new AtomicInteger();

  /** The member that the last renewal went to. */
  private final AtomicInteger lastRenewalIndex = new AtomicInteger();

  @SuppressWarnings("deprecation") // The Netty in gRPC 1.82 and older lacks the replacement.
  Members(EtcdOptions options, StoreContext context) {
    ClientThreads threads = context.threads();
    eventLoop =
        new NioEventLoopGroup(1, threads.adding(new DefaultThreadFactory("holdfast-etcd", true)));
    resolverExecutor =
        new DefaultEventExecutorGroup(
            1, threads.adding(new DefaultThreadFactory("holdfast-etcd-names", true)));
    for (Endpoint endpoint : options.endpoints()) {
      Routes routes =
          new Routes(endpoint, options, context.tlsFor(options.tls()), eventLoop, resolverExecutor);
      Connector connector = new Connector(routes, options.connectTimeout(), context);
      members.add(
          new Member(endpoint.toString(), connector, context, eventLoop, options.timeout()));
    }
  }

  List<Member> all() {
    return List.copyOf(members);
  }

  /** The executor for blocking work. */
  Executor blockingExecutor() {
    return resolverExecutor;
  }

  int size() {
    return members.size();
  }

  /** Returns the preferred member if it is healthy, or else the next healthy one. */
  Member choose() {
    int first = preferredIndex.get();
    int chosen = firstHealthy(first);
    if (chosen != first) {
      preferredIndex.compareAndSet(first, chosen);
    }
    return members.get(chosen);
  }

  /**
   * Chooses members round-robin for session renewals, so that one unresponsive member cannot make
   * the session expire.
   */
  Member chooseForRenewal() {
    return members.get(
        firstHealthy(Math.floorMod(lastRenewalIndex.incrementAndGet(), members.size())));
  }

  private int firstHealthy(int from) {
    for (int i = 0; i < members.size(); i++) {
      int index = (from + i) % members.size();
      if (!members.get(index).isAvoided()) {
        return index;
      }
    }
    return from;
  }

  /** Records a failed call, and prefers the next member. */
  void markFailed(Member member) {
    member.markFailed();
    int index = members.indexOf(member);
    // Advances even if no member is healthy, so that all are tried.
    preferredIndex.compareAndSet(index, (index + 1) % members.size());
  }

  /**
   * Handles a silent connection. What has dropped one connection has probably dropped the others,
   * and a caller has no time to try them all.
   */
  void replaceConnectionsSilentSince(long sentNanos) {
    members.forEach(member -> member.replaceConnectionIfSilentSince(sentNanos));
  }

  /**
   * Disconnects; calls in flight fail.
   *
   * @return a future that completes when the threads have terminated
   */
  CompletableFuture<Void> close() {
    members.forEach(member -> member.connector().close());
    CompletableFuture<Void> closed = new CompletableFuture<>();
    eventLoop.execute(() -> stopThreadsWhenDisconnected(closed, STOP_WAIT_MILLIS));
    return closed;
  }

  /**
   * Stops the threads as soon as all connections have terminated. Netty's own quiet period would
   * take 100 ms.
   */
  private void stopThreadsWhenDisconnected(CompletableFuture<Void> closed, long remainingMillis) {
    boolean connectionsOpen =
        members.stream().anyMatch(member -> !member.connector().isTerminated());
    if (connectionsOpen && remainingMillis > 0) {
      var _ =
          eventLoop.schedule(
              () -> stopThreadsWhenDisconnected(closed, remainingMillis - 1),
              1,
              TimeUnit.MILLISECONDS);
      return;
    }
    var unusedShutdown =
        resolverExecutor.shutdownGracefully(0, STOP_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    var _ =
        eventLoop
            .shutdownGracefully(0, STOP_WAIT_MILLIS, TimeUnit.MILLISECONDS)
            .addListener(ended -> closed.complete(null));
  }
}
