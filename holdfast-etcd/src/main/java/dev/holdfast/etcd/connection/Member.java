package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TimeSource;
import dev.holdfast.store.support.Futures;
import io.grpc.CallOptions;
import io.grpc.ClientCall;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.Status;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/** One member of the cluster, and what is known of how it does. Thread-safe. */
final class Member {

  /** How long a member that did not answer is asked last. */
  private static final long AVOIDED_NANOS = Duration.ofSeconds(5).toNanos();

  private final String name;
  private final Connector connector;
  private final Scheduler scheduler;
  private final TimeSource time;
  // Written whenever a call ends, by whichever thread; a stale value costs a failed attempt.
  private volatile boolean failed;
  private volatile long failedNanos;

  Member(String name, Connector connector, StoreContext context) {
    this.name = name;
    this.connector = connector;
    this.scheduler = context.scheduler();
    this.time = context.time();
  }

  /** Its host and port. */
  String name() {
    return name;
  }

  Connector connector() {
    return connector;
  }

  /** Whether it is to be asked only when there is no better one. */
  boolean avoided() {
    return (failed && time.nanos() - failedNanos < AVOIDED_NANOS) || connector.isDown();
  }

  void answered() {
    failed = false;
  }

  void failed() {
    failedNanos = time.nanos();
    failed = true;
  }

  /**
   * Makes a call, once.
   *
   * @return the answer, or fails with a {@link CallFailedException}, at the latest after the limit;
   *     completes on the thread of the connections, the resolver or the timer
   */
  <T> CompletableFuture<T> call(Rpc<T> rpc, Metadata headers, long limitNanos) {
    ManagedChannel ready = connector.ready();
    if (ready != null) {
      return callOn(ready, rpc, headers, limitNanos);
    }
    long deadlineNanos = time.nanos() + limitNanos;
    return Futures.within(
            connector.connect(),
            scheduler,
            limitNanos,
            () -> new CallFailedException(Status.DEADLINE_EXCEEDED))
        .thenCompose(channel -> callOn(channel, rpc, headers, deadlineNanos - time.nanos()));
  }

  private <T> CompletableFuture<T> callOn(
      ManagedChannel channel, Rpc<T> rpc, Metadata headers, long limitNanos) {
    return send(channel, rpc, headers, limitNanos)
        .whenComplete(
            (answer, failure) -> {
              if (failure != null && CallFailedException.passes(failure)) {
                connector.suspect(channel);
              }
            });
  }

  static <T> CompletableFuture<T> send(
      ManagedChannel channel, Rpc<T> rpc, Metadata headers, long limitNanos) {
    ClientCall<byte[], byte[]> call =
        channel.newCall(
            Methods.of(rpc.method()),
            CallOptions.DEFAULT.withDeadlineAfter(limitNanos, TimeUnit.NANOSECONDS));
    CompletableFuture<T> answer = new CompletableFuture<>();
    call.start(new OneAnswer<>(rpc, answer), headers);
    call.request(2);
    call.sendMessage(rpc.request());
    call.halfClose();
    return answer;
  }

  /** Waits for one message and for the end of the call. */
  private static final class OneAnswer<T> extends ClientCall.Listener<byte[]> {

    private final Rpc<T> rpc;
    private final CompletableFuture<T> answer;
    // Touched by the call's own events only, which come one after the other.
    private byte @Nullable [] message;

    OneAnswer(Rpc<T> rpc, CompletableFuture<T> answer) {
      this.rpc = rpc;
      this.answer = answer;
    }

    @Override
    public void onMessage(byte[] received) {
      message = received;
    }

    @Override
    public void onClose(Status status, Metadata trailers) {
      byte[] received = message;
      if (!status.isOk() || received == null) {
        answer.completeExceptionally(
            new CallFailedException(
                status.isOk() ? Status.INTERNAL.withDescription("no answer") : status));
        return;
      }
      try {
        answer.complete(rpc.read(received));
      } catch (IllegalStateException malformed) {
        answer.completeExceptionally(malformed);
      }
    }
  }

  @Override
  public String toString() {
    return name;
  }
}
