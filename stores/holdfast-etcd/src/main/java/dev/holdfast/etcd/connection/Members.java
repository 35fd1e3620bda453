package dev.holdfast.etcd.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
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
 * The members of a cluster, and which one to ask. All connections share one thread; a second one
 * resolves host names and reads certificates, which may block.
 */
final class Members {

  /** Tells at the first connection, as news for everybody, which sockets it could use. */
  private static final Logger TCP_METRICS_LOGGER =
      Logger.getLogger("io.grpc.netty.shaded.io.grpc.netty.TcpMetrics");

  static {
    if (TCP_METRICS_LOGGER.getLevel() == null) {
      TCP_METRICS_LOGGER.setLevel(Level.WARNING);
    }
  }

  private static final long STOP_WAIT_MILLIS = 1_000;

  private final NioEventLoopGroup loop =
      new NioEventLoopGroup(1, new DefaultThreadFactory("holdfast-etcd", true));
  private final DefaultEventExecutorGroup resolverExecutor =
      new DefaultEventExecutorGroup(1, new DefaultThreadFactory("holdfast-etcd-names", true));
  private final List<Member> members = new ArrayList<>();

  /** The member that calls go to, until it fails. */
  private final AtomicInteger preferred = new AtomicInteger();

  /** The member that the last renewal went to. */
  private final AtomicInteger lastRenewed = new AtomicInteger();

  Members(EtcdOptions options, StoreContext context) {
    for (Endpoint endpoint : options.endpoints()) {
      Routes routes =
          new Routes(endpoint, options, context.tlsFor(options.tls()), loop, resolverExecutor);
      Connector connector = new Connector(routes, options.connectTimeout(), context);
      members.add(new Member(endpoint.toString(), connector, context, loop));
    }
  }

  List<Member> all() {
    return List.copyOf(members);
  }

  /** The thread that may block. */
  Executor blockingExecutor() {
    return resolverExecutor;
  }

  int size() {
    return members.size();
  }

  /** The member to ask: the one that answered last, else the next one that may. */
  Member choose() {
    int first = preferred.get();
    int chosen = firstHealthy(first);
    if (chosen != first) {
      preferred.compareAndSet(first, chosen);
    }
    return members.get(chosen);
  }

  /** The member for a renewal: each in turn, so that one that hangs can't cost the session. */
  Member chooseForRenewal() {
    return members.get(firstHealthy(Math.floorMod(lastRenewed.incrementAndGet(), members.size())));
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

  /** The member has not answered: others are asked from now on. */
  void markFailed(Member member) {
    member.markFailed();
    int index = members.indexOf(member);
    // Also when none is good: each gets its turn.
    preferred.compareAndSet(index, (index + 1) % members.size());
  }

  /**
   * Disconnects; calls that are on their way fail.
   *
   * @return completes when the threads have ended
   */
  CompletableFuture<Void> close() {
    members.forEach(member -> member.connector().close());
    CompletableFuture<Void> closed = new CompletableFuture<>();
    loop.execute(() -> stop(closed, STOP_WAIT_MILLIS));
    return closed;
  }

  /**
   * Ends the threads as soon as no connection needs them. To let Netty find that out by itself
   * takes a tenth of a second.
   */
  private void stop(CompletableFuture<Void> closed, long remainingMillis) {
    boolean used = members.stream().anyMatch(member -> !member.connector().isTerminated());
    if (used && remainingMillis > 0) {
      var unused = loop.schedule(() -> stop(closed, remainingMillis - 1), 1, TimeUnit.MILLISECONDS);
      return;
    }
    var unusedShutdown =
        resolverExecutor.shutdownGracefully(0, STOP_WAIT_MILLIS, TimeUnit.MILLISECONDS);
    var unused =
        loop.shutdownGracefully(0, STOP_WAIT_MILLIS, TimeUnit.MILLISECONDS)
            .addListener(ended -> closed.complete(null));
  }
}
