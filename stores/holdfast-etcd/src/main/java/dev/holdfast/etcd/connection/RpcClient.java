package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.OpResult;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import io.grpc.Status;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Makes calls to a cluster, each bounded: by a limit for each attempt, so that one member that
 * hangs leaves time for another, and by one for all of them.
 *
 * <p>Stages complete on the thread of the connections or the caller's, and while connecting or
 * logging in also on that of the resolver, the timer or the credentials supplier. A failed call is
 * a {@link CallFailedException}.
 */
public final class RpcClient {

  private final EtcdOptions options;
  private final StoreContext context;
  private final Members members;
  private final Login login;
  private final TxnLimit txnLimit;

  RpcClient(EtcdOptions options, StoreContext context, Members members, Login login) {
    this.login = login;
    this.options = options;
    this.context = context;
    this.members = members;
    this.txnLimit = new TxnLimit(options.hosts());
  }

  /** How long a call may take, further attempts included. */
  public Duration timeout() {
    return options.timeout();
  }

  /** The point in time at which a call that begins now has to be answered. */
  public long deadline() {
    return context.time().nanos() + options.timeout().toNanos();
  }

  /** Whether so much time is left that another attempt is worth it. */
  public boolean hasTimeForRetry(long deadlineNanos) {
    return remaining(deadlineNanos) > attemptNanos() / 4;
  }

  private long remaining(long deadlineNanos) {
    return deadlineNanos - context.time().nanos();
  }

  /** Half of the time is left for another member, if there is one. */
  private long attemptNanos(Duration total) {
    return members.size() == 1 ? total.toNanos() : total.toNanos() / 2;
  }

  long attemptNanos() {
    return attemptNanos(options.timeout());
  }

  /** The limit on the size of transactions. */
  public TxnLimit txnLimit() {
    return txnLimit;
  }

  /** Makes any number of independent reads: see {@link TxnLimit#read}. */
  public CompletableFuture<List<OpResult>> readEach(List<Op> reads, long deadlineNanos) {
    return txnLimit.read(reads, rpc -> callWithRetry(rpc, deadlineNanos));
  }

  /** How many members may be tried one after the other. */
  public int maxAttempts() {
    return members.size();
  }

  /**
   * Makes a call which may be carried out twice without harm: tries one member after the other.
   *
   * @param deadlineNanos when it has to be answered
   */
  public <T> CompletableFuture<T> callWithRetry(Rpc<T> rpc, long deadlineNanos) {
    return callWithRetry(rpc, deadlineNanos, attemptNanos(), members.size());
  }

  /** Makes the first call of all, which has to connect before: that may take longer. */
  <T> CompletableFuture<T> callInitial(Rpc<T> rpc) {
    Duration limit = options.connectTimeout();
    long deadlineNanos = context.time().nanos() + limit.toNanos();
    return callWithRetry(rpc, deadlineNanos, attemptNanos(limit), members.size());
  }

  private <T> CompletableFuture<T> callWithRetry(
      Rpc<T> rpc, long deadlineNanos, long attemptNanos, int attempts) {
    return callMember(members.choose(), rpc, Math.min(remaining(deadlineNanos), attemptNanos), true)
        .exceptionallyCompose(
            failure ->
                attempts > 1
                        && CallFailedException.isTransient(failure)
                        && hasTimeForRetry(deadlineNanos)
                    ? callWithRetry(rpc, deadlineNanos, attemptNanos, attempts - 1)
                    : CompletableFuture.failedFuture(failure));
  }

  /**
   * Makes a call one time.
   *
   * @param deadlineNanos when it has to be answered at the latest
   */
  public <T> CompletableFuture<T> callOnce(Rpc<T> rpc, long deadlineNanos) {
    return callMember(
        members.choose(), rpc, Math.min(remaining(deadlineNanos), attemptNanos()), true);
  }

  /** Makes a call one time, with a limit that may exceed the timeout. */
  public <T> CompletableFuture<T> callWithTimeout(Rpc<T> rpc, Duration limit) {
    return callMember(members.choose(), rpc, limit.toNanos(), true);
  }

  /**
   * Makes a call one time, to each member in turn.
   *
   * @param limit when it has to be answered at the latest, from now
   */
  public <T> CompletableFuture<T> callRoundRobin(Rpc<T> rpc, Duration limit) {
    return callMember(members.chooseForRenewal(), rpc, limit.toNanos(), true);
  }

  /** Makes a call one time, to a given member, which may have to be connected first. */
  <T> CompletableFuture<T> callMember(Member member, Rpc<T> rpc) {
    return callMember(member, rpc, options.connectTimeout().toNanos(), true);
  }

  private <T> CompletableFuture<T> callMember(
      Member member, Rpc<T> rpc, long limitNanos, boolean mayRetryLogin) {
    if (limitNanos <= 0) {
      // Earlier steps have used up the time, which says nothing about this member.
      return CompletableFuture.failedFuture(new CallFailedException(Status.DEADLINE_EXCEEDED));
    }
    long deadlineNanos = context.time().nanos() + limitNanos;
    CompletableFuture<String> token = login.token(member, limitNanos);
    CompletableFuture<T> done = new CompletableFuture<>();
    var unused =
        token
            .thenCompose(
                authToken ->
                    member.call(
                        rpc, Login.headers(authToken), Math.max(1, remaining(deadlineNanos))))
            .whenComplete(
                (response, failure) -> {
                  if (failure == null) {
                    member.markHealthy();
                    done.complete(response);
                  } else if (mayRetryLogin
                      && !login.isAnonymous()
                      && CallFailedException.requiresLogin(failure)) {
                    var unusedForget = token.thenAccept(login::invalidate);
                    Futures.pass(
                        () -> callMember(member, rpc, Math.max(1, remaining(deadlineNanos)), false),
                        done);
                  } else {
                    if (CallFailedException.isTransient(failure)) {
                      members.markFailed(member);
                    }
                    done.completeExceptionally(failure);
                  }
                });
    return done;
  }
}
