package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.ConnectionReplacement;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import dev.holdfast.store.support.SlowStart;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.RejectedExecutionException;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** One cluster member and its recent health. Thread-safe. */
final class Member {

  /** How long calls avoid this member after a failure. */
  private static final long AVOID_AFTER_FAILURE_NANOS = Duration.ofSeconds(5).toNanos();

  /**
   * How long a late response is awaited, as a multiple of the call's timeout. This bounds the calls
   * that stay open at an unresponsive member.
   */
  private static final int LATE_RESPONSE_TIMEOUT_FACTOR = 16;

  private final String name;
  private final Connector connector;
  private final Scheduler timeouts;
  private final SlowStart slowStart;
  private final TimeSource time;
  private final ScheduledExecutorService eventLoop;
  private final ConnectionReplacement replacement;
  private final long commandTimeoutNanos;
  // Whether the connection has not failed since it was opened, or since its last reply.
  private final AtomicBoolean working = new AtomicBoolean(true);
  // Pending during a replacement. Completes with the old channel if the new one answers first.
  // Written by any thread.
  private volatile CompletableFuture<@Nullable ManagedChannel> outrun =
      CompletableFuture.completedFuture(null);
  // Written by the network thread.
  private volatile @Nullable Reply lastReply;
  // Written by any thread that completes a call; a stale value costs one failed attempt.
  private volatile boolean failed;
  private volatile long failedNanos;

  // Written by the network thread, whenever a watch shows what is behind the endpoint.
  private volatile boolean proxy;
  private volatile boolean checked;

  private record Reply(long sentNanos, long receivedNanos) {}

  Member(
      String name,
      Connector connector,
      StoreContext context,
      ScheduledExecutorService eventLoop,
      Duration timeout) {
    this.eventLoop = eventLoop;
    this.name = name;
    this.connector = connector;
    this.timeouts = context.timeouts();
    this.slowStart = context.slowStart();
    this.time = context.time();
    this.replacement = new ConnectionReplacement(time, timeout);
    this.commandTimeoutNanos = timeout.toNanos();
  }

  /** Returns the member's host and port. */
  String name() {
    return name;
  }

  Connector connector() {
    return connector;
  }

  /** Whether to use this member only if no healthy one is available. */
  boolean isAvoided() {
    return proxy
        || (failed && time.nanos() - failedNanos < AVOID_AFTER_FAILURE_NANOS)
        || connector.isDown();
  }

  /** Whether this endpoint turned out to be a gRPC proxy: see {@link ProxyCheck}. */
  boolean isProxy() {
    return proxy;
  }

  void setProxy(boolean isProxy) {
    proxy = isProxy;
    checked = true;
  }

  /** Whether this endpoint has answered a watch, and did not turn out to be a gRPC proxy. */
  boolean isDirect() {
    return checked && !proxy;
  }

  /** Records a refused watch, which reveals nothing. */
  void markChecked() {
    checked = true;
  }

  void markHealthy() {
    failed = false;
  }

  void markFailed() {
    failedNanos = time.nanos();
    failed = true;
  }

  boolean isReplacingConnection() {
    return replacement.state() == Replacement.IN_PROGRESS && !connector.wasRefused();
  }

  /** Whether a timeout is the first sign that the connection is dead. True once per silence. */
  boolean hasFallenSilent(long sentNanos) {
    Reply last = lastReply;
    // A call may have had only the rest of its deadline, and so less than a round trip.
    return (last == null
            || time.nanos() - last.receivedNanos()
                > Math.min(last.receivedNanos() - last.sentNanos(), commandTimeoutNanos))
        && isSilentSince(sentNanos)
        && working.getAndSet(false);
  }

  private boolean isSilentSince(long sentNanos) {
    Reply last = lastReply;
    return (last == null || last.receivedNanos() - sentNanos < 0)
        && connector.readyChannel() != null;
  }

  /**
   * Opens a new connection. The old one gets all calls until then, because it may only be late. If
   * the new one answers first, those calls time out early, so that their callers can repeat them.
   */
  void replaceConnectionIfSilentSince(long sentNanos) {
    ManagedChannel old = connector.readyChannel();
    if (old != null && isSilentSince(sentNanos)) {
      replacement.begin();
      CompletableFuture<?> oldPing = ping(old);
      outrun =
          connector
              .replace()
              .thenCompose(this::ping)
              .handle((answered, failure) ->
                  failure == null && answered && !oldPing.isDone() ? old : null);
    }
  }

  /** Completes with whether the member has answered. A demand for a login is an answer too. */
  private CompletableFuture<Boolean> ping(ManagedChannel channel) {
    long timeoutNanos = commandTimeoutNanos * LATE_RESPONSE_TIMEOUT_FACTOR;
    return callWithFixedDeadline(channel, Rpcs.status(), new Metadata(), timeoutNanos)
        .handle((status, failure) -> {
          boolean answered =
              failure == null
                  || !CallFailedException.isTransient(failure)
                  || CallFailedException.requiresLogin(failure, "");
          if (answered) {
            // Otherwise the calls that time out early would replace the new connection too.
            lastReply = new Reply(time.nanos(), time.nanos());
          }
          return answered;
        });
  }

  /**
   * Whether the member is still replying to earlier calls: its latest reply arrived after {@code
   * sinceNanos} and belongs to a call that was sent before {@code sentNanos}. A message sent at
   * {@code sentNanos} is then probably delayed by a backlog rather than lost.
   */
  boolean isDrainingBacklog(long sentNanos, long sinceNanos) {
    Reply last = lastReply;
    return last != null
        && last.sentNanos() - sentNanos < 0
        && last.receivedNanos() - sinceNanos > 0;
  }

  /**
   * Sends a call without retries. The timeout restarts whenever the member replies to an earlier
   * call, because this call is then only waiting behind a backlog.
   *
   * @param onLateResponse receives a response that arrives after the timeout, on the network
   *     thread. If null, the timeout cancels the call
   * @return the response, or a {@link CallFailedException}; completes on the network, resolver or
   *     timer thread
   */
  <T> CompletableFuture<T> call(
      Rpc<T> rpc, Metadata headers, long timeoutNanos, @Nullable Consumer<T> onLateResponse) {
    ManagedChannel ready = connector.readyChannel();
    if (ready != null) {
      return callOn(ready, rpc, headers, timeoutNanos, onLateResponse);
    }
    long startNanos = time.nanos();
    return Futures.within(
            connector.connect(),
            timeouts,
            timeoutNanos,
            () -> new CallFailedException(Status.DEADLINE_EXCEEDED))
        .thenCompose(channel ->
            callOn(
                channel, rpc, headers, remainingNanos(startNanos, timeoutNanos), onLateResponse));
  }

  private long remainingNanos(long startNanos, long timeoutNanos) {
    return startNanos + timeoutNanos - time.nanos() + slowStart.nanosSince(startNanos);
  }

  private <T> CompletableFuture<T> callOn(
      ManagedChannel channel,
      Rpc<T> rpc,
      Metadata headers,
      long timeoutNanos,
      @Nullable Consumer<T> onLateResponse) {
    if (timeoutNanos <= 0) {
      return CompletableFuture.failedFuture(new CallFailedException(Status.DEADLINE_EXCEEDED));
    }
    CompletableFuture<T> reply = new CompletableFuture<>();
    long lateWaitNanos = onLateResponse == null ? 0 : timeoutNanos * LATE_RESPONSE_TIMEOUT_FACTOR;
    ExtensibleTimeout timeout = new ExtensibleTimeout(reply, timeoutNanos, lateWaitNanos);
    // Unlike reply, this future is not failed by the timeout.
    CompletableFuture<T> received = new CompletableFuture<>();
    timeout.start(channel, start(channel, rpc, headers, CallOptions.DEFAULT, received));
    var _ =
        received.whenComplete((response, failure) -> {
          timeout.cancel();
          if (failure != null) {
            reply.completeExceptionally(failure);
          } else if (!reply.complete(response) && onLateResponse != null) {
            onLateResponse.accept(response);
          }
        });
    return reply.whenComplete((response, failure) -> {
      if (failure == null) {
        lastReply = new Reply(timeout.sentNanos, time.nanos());
        working.set(true);
      } else if (CallFailedException.isTransient(failure)) {
        if (connector.readyChannel() == null && working.getAndSet(false)) {
          // The connection was closed. The next call opens another.
          replacement.begin();
        }
        connector.onCallFailed(channel);
      }
    });
  }

  static <T> CompletableFuture<T> callWithFixedDeadline(
      ManagedChannel channel, Rpc<T> rpc, Metadata headers, long timeoutNanos) {
    CompletableFuture<T> response = new CompletableFuture<>();
    CallOptions options = CallOptions.DEFAULT.withDeadlineAfter(timeoutNanos, TimeUnit.NANOSECONDS);
    start(channel, rpc, headers, options, response);
    return response;
  }

  private static <T> ClientCall<byte[], byte[]> start(
      ManagedChannel channel,
      Rpc<T> rpc,
      Metadata headers,
      CallOptions options,
      CompletableFuture<T> response) {
    ClientCall<byte[], byte[]> call =
        Methods.start(channel, rpc.method(), options, headers, new UnaryListener<>(rpc, response));
    call.request(2);
    call.sendMessage(rpc.request());
    if (isEndless(rpc)) {
      var _ = response.whenComplete((first, failure) -> call.cancel("no longer needed", null));
    } else {
      call.halfClose();
    }
    return call;
  }

  /** Whether the server keeps the call open after its response. */
  private static boolean isEndless(Rpc<?> rpc) {
    return rpc.method().equals(Rpcs.WATCH);
  }

  /**
   * A call timeout that is extended while the member is still replying to earlier calls. gRPC's own
   * deadline cannot be extended. Fires on the network thread.
   */
  private final class ExtensibleTimeout {
    private final CompletableFuture<?> reply;
    private final long timeoutNanos;
    // How long the call stays open after it has timed out.
    private final long lateWaitNanos;
    private final long sentNanos = time.nanos();
    private volatile @Nullable Future<?> timer;

    ExtensibleTimeout(CompletableFuture<?> reply, long timeoutNanos, long lateWaitNanos) {
      this.reply = reply;
      this.timeoutNanos = timeoutNanos;
      this.lateWaitNanos = lateWaitNanos;
    }

    @SuppressWarnings("ReferenceEquality") // Compares identities.
    void start(ManagedChannel channel, ClientCall<?, ?> call) {
      schedule(call, sentNanos, timeoutNanos);
      var _ =
          outrun.thenAccept(dead -> {
            if (channel == dead && !reply.isDone()) {
              cancel();
              expire(call);
            }
          });
    }

    private void schedule(ClientCall<?, ?> call, long sinceNanos, long delayNanos) {
      try {
        timer = eventLoop.schedule(() -> check(call, sinceNanos), delayNanos, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException closed) {
        expire(call);
      }
    }

    private void check(ClientCall<?, ?> call, long sinceNanos) {
      Reply last = lastReply;
      if (reply.isDone()) {
        return;
      }
      if (last != null && isDrainingBacklog(sentNanos, sinceNanos)) {
        schedule(call, last.receivedNanos(), last.receivedNanos() + timeoutNanos - time.nanos());
      } else if (slowStart.nanosSince(sinceNanos) > 0
          && remainingNanos(sinceNanos, timeoutNanos) > 0) {
        schedule(call, sinceNanos, remainingNanos(sinceNanos, timeoutNanos));
      } else {
        expire(call);
      }
    }

    private void expire(ClientCall<?, ?> call) {
      reply.completeExceptionally(new CallFailedException(Status.DEADLINE_EXCEEDED));
      Runnable cancelCall = () -> call.cancel("no response in time", null);
      if (lateWaitNanos == 0) {
        cancelCall.run();
        return;
      }
      try {
        timer = eventLoop.schedule(cancelCall, lateWaitNanos, TimeUnit.NANOSECONDS);
      } catch (RejectedExecutionException closed) {
        cancelCall.run();
      }
    }

    void cancel() {
      Future<?> pending = timer;
      if (pending != null) {
        pending.cancel(false);
      }
    }
  }

  /** Waits for one message and for the end of the call, if it has one. */
  private static final class UnaryListener<T> extends ClientCall.Listener<byte[]> {

    private final Rpc<T> rpc;
    private final CompletableFuture<T> response;
    // Accessed only by the call's callbacks, which gRPC serializes.
    private byte @Nullable [] message;

    UnaryListener(Rpc<T> rpc, CompletableFuture<T> response) {
      this.rpc = rpc;
      this.response = response;
    }

    @Override
    public void onMessage(byte[] received) {
      message = received;
      if (isEndless(rpc)) {
        complete(received);
      }
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      byte[] received = message;
      if (!status.isOk() || received == null) {
        response.completeExceptionally(
            new CallFailedException(
                status.isOk() ? Status.INTERNAL.withDescription("no answer") : status));
        return;
      }
      complete(received);
    }

    private void complete(byte[] received) {
      try {
        response.complete(rpc.parse(received));
      } catch (IllegalStateException malformed) {
        response.completeExceptionally(malformed);
      }
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
