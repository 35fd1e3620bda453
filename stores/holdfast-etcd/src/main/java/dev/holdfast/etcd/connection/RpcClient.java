package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.SlowStart;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Sends calls to the cluster. Each attempt has its own timeout within the call's deadline, so that
 * a hanging member leaves time to try another.
 *
 * <p>Stages complete on the network thread or the caller's thread. While connecting or logging in,
 * they may also complete on the thread of the resolver, the timer or the credentials supplier.
 * Calls fail with {@link CallFailedException}.
 */
public final class RpcClient {

  /** An administrator's next change of users or settings can outdate the new login too. */
  private static final int LOGIN_RETRIES_MAX = 3;

  private final EtcdOptions options;
  private final StoreContext context;
  private final Members members;
  private final Login login;
  private final TxnLimit txnLimit;
  private final SlowStart slowStart;

  RpcClient(EtcdOptions options, StoreContext context, Members members, Login login) {
    this.login = login;
    this.options = options;
    this.context = context;
    this.members = members;
    this.slowStart = context.slowStart();
    this.txnLimit = new TxnLimit(options.hosts());
  }

  /** The timeout of a call, including retries. */
  public Duration timeout() {
    return options.timeout();
  }

  /** The deadline of a call that starts now. */
  public long deadline() {
    return context.time().nanos() + options.timeout().toNanos();
  }

  /** Whether enough time remains for another attempt. */
  public boolean hasTimeForRetry(long deadlineNanos) {
    return sufficesForRetry(remainingNanos(deadlineNanos));
  }

  private boolean sufficesForRetry(long remainingNanos) {
    return remainingNanos > attemptTimeoutNanos() / 4;
  }

  /** The time until a {@link #deadline}, which a slow start postpones. */
  long remainingNanos(long deadlineNanos) {
    return remainingNanos(deadlineNanos, options.timeout().toNanos());
  }

  private long remainingNanos(long deadlineNanos, long timeoutNanos) {
    return deadlineNanos
        - context.time().nanos()
        + slowStart.nanosSince(deadlineNanos - timeoutNanos);
  }

  /**
   * Returns the timeout of one attempt. With several members it is half of the total, which leaves
   * time to try another member.
   */
  private long attemptTimeoutNanos(Duration total) {
    return members.size() == 1 ? total.toNanos() : total.toNanos() / 2;
  }

  long attemptTimeoutNanos() {
    return attemptTimeoutNanos(options.timeout());
  }

  /** The limit on the size of transactions. */
  public TxnLimit txnLimit() {
    return txnLimit;
  }

  /** Runs any number of independent reads: see {@link TxnLimit#read}. */
  public CompletableFuture<List<OpResult>> readEach(List<Op> reads, long deadlineNanos) {
    return txnLimit.read(reads, rpc -> callWithRetry(rpc, deadlineNanos));
  }

  /** The maximum number of attempts per call: one for each member. */
  public int maxAttempts() {
    return members.size();
  }

  /** Sends an idempotent call, and retries transient failures at the next member. */
  public <T> CompletableFuture<T> callWithRetry(Rpc<T> rpc, long deadlineNanos) {
    return callWithRetry(rpc, deadlineNanos, options.timeout(), members.size());
  }

  /** Sends the client's first call, using the connect timeout instead of the call timeout. */
  <T> CompletableFuture<T> callInitial(Rpc<T> rpc) {
    Duration timeout = options.connectTimeout();
    long deadlineNanos = context.time().nanos() + timeout.toNanos();
    return callWithRetry(rpc, deadlineNanos, timeout, members.size());
  }

  private <T> CompletableFuture<T> callWithRetry(
      Rpc<T> rpc, long deadlineNanos, Duration total, int attempts) {
    long remainingNanos = remainingNanos(deadlineNanos, total.toNanos());
    return callMember(members.choose(), rpc, Math.min(remainingNanos, attemptTimeoutNanos(total)))
        .exceptionallyCompose(failure ->
            attempts > 1
                    && CallFailedException.isTransient(failure)
                    && sufficesForRetry(remainingNanos(deadlineNanos, total.toNanos()))
                ? callWithRetry(rpc, deadlineNanos, total, attempts - 1)
                : CompletableFuture.failedFuture(failure));
  }

  /** Sends a call without retries. */
  public <T> CompletableFuture<T> callOnce(Rpc<T> rpc, long deadlineNanos) {
    return callMember(
        members.choose(), rpc, Math.min(remainingNanos(deadlineNanos), attemptTimeoutNanos()));
  }

  /** Sends a call without retries, with a timeout that may exceed the configured timeout. */
  public <T> CompletableFuture<T> callWithTimeout(Rpc<T> rpc, Duration timeout) {
    return callMember(members.choose(), rpc, timeout.toNanos());
  }

  /** Sends a call without retries, choosing the member round-robin. */
  public <T> CompletableFuture<T> callRoundRobin(Rpc<T> rpc, Duration timeout) {
    return callMember(members.chooseForRenewal(), rpc, timeout.toNanos());
  }

  /** Sends a call to the given member without retries, allowing time to connect. */
  <T> CompletableFuture<T> callMember(Member member, Rpc<T> rpc) {
    return callMember(member, rpc, options.connectTimeout().toNanos());
  }

  <T> CompletableFuture<T> callMember(Member member, Rpc<T> rpc, long timeoutNanos) {
    return callMember(member, rpc, timeoutNanos, null);
  }

  /** Also accepts a response after the timeout: see {@link Member#call}. */
  <T> CompletableFuture<T> callMember(
      Member member, Rpc<T> rpc, long timeoutNanos, @Nullable Consumer<T> onLateResponse) {
    return callMember(member, rpc, timeoutNanos, onLateResponse, LOGIN_RETRIES_MAX);
  }

  private <T> CompletableFuture<T> callMember(
      Member member,
      Rpc<T> rpc,
      long timeoutNanos,
      @Nullable Consumer<T> onLateResponse,
      int loginRetries) {
    if (timeoutNanos <= 0) {
      // The caller's deadline passed before anything was sent, so this member is not marked as
      // failed.
      return CompletableFuture.failedFuture(new CallFailedException(Status.DEADLINE_EXCEEDED));
    }
    long deadlineNanos = context.time().nanos() + timeoutNanos;
    CompletableFuture<String> token = login.token(member, timeoutNanos);
    CompletableFuture<T> result = new CompletableFuture<>();
    Supplier<CompletableFuture<T>> repeat =
        () ->
            callMember(
                member,
                rpc,
                Math.max(1, remainingNanos(deadlineNanos, timeoutNanos)),
                onLateResponse,
                loginRetries - 1);
    var _ =
        token
            .thenCompose(authToken ->
                member.call(
                    rpc,
                    Login.headers(authToken),
                    Math.max(1, remainingNanos(deadlineNanos, timeoutNanos)),
                    onLateResponse))
            .whenComplete((response, failure) -> {
              if (failure == null) {
                member.markHealthy();
                result.complete(response);
                return;
              }
              var unusedCheck =
                  (loginRetries > 0
                          ? login.isOutdated(
                              token, failure, remainingNanos(deadlineNanos, timeoutNanos))
                          : CompletableFuture.completedFuture(false))
                      .thenAccept(outdated -> {
                        if (outdated) {
                          var unusedInvalidation = token.thenAccept(login::invalidate);
                          Futures.forward(repeat, result);
                        } else {
                          onFailure(member, failure, deadlineNanos - timeoutNanos);
                          result.completeExceptionally(failure);
                        }
                      });
            });
    return result;
  }

  private void onFailure(Member member, Throwable failure, long sentNanos) {
    if (CallFailedException.isTransient(failure)) {
      members.markFailed(member);
    }
    if (CallFailedException.isTimeout(failure) && member.hasFallenSilent(sentNanos)) {
      members.replaceConnectionsSilentSince(sentNanos);
    }
  }
}
