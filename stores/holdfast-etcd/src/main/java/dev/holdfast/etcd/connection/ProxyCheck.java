package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.WatchMessage;
import dev.holdfast.store.support.Futures;
import io.grpc.Status;
import java.lang.System.Logger;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Recognizes {@code etcd grpc-proxy}, through which a session is unsafe: the proxy can answer a
 * keep-alive with the response to an earlier one, or with the lease's remaining time. A holder
 * would then trust its lock for longer than etcd keeps it.
 *
 * <p>The proxy numbers the watches of a stream from 0, whereas a member uses the client's ids.
 * Stateless; runs on the threads that complete calls.
 */
final class ProxyCheck {

  private static final Logger LOGGER = System.getLogger(ProxyCheck.class.getName());

  /** Far above the proxy's ids, so that its events are never attributed to another watch. */
  static final long FIRST_WATCH_ID = 1L << 32;

  private static final String PROBLEM =
      "the endpoint renumbers watches, as 'etcd grpc-proxy' does, and that proxy cannot renew locks"
          + " safely; list the cluster's members in the address, or use a TCP proxy such as 'etcd gateway'";

  private ProxyCheck() {}

  /** Records what a watch message reveals about its sender, and returns whether that is a proxy. */
  static boolean observe(Member member, WatchMessage message) {
    if (message.canceled() || message.watchId() < 0) {
      return false;
    }
    boolean proxy = message.watchId() < FIRST_WATCH_ID;
    if (proxy && !member.isProxy()) {
      LOGGER.log(Logger.Level.WARNING, "Avoiding etcd at {0}: {1}", member, PROBLEM);
    }
    member.setProxy(proxy);
    return proxy;
  }

  /**
   * Fails if the member is a proxy, or has never answered a watch. A refusal counts as an answer,
   * because locks also work without watches.
   */
  static CompletableFuture<Void> refuseProxy(
      RpcClient client, Member member, String readableKey, long timeoutNanos) {
    Rpc<WatchMessage> watch = Rpcs.trialWatch(FIRST_WATCH_ID, KeyRange.of(readableKey));
    return client
        .callMember(member, watch, timeoutNanos)
        .handle((message, failure) -> {
          if (failure == null) {
            observe(member, message);
          } else if (!isRefusedWatch(failure) && !member.isDirect() && !member.isProxy()) {
            throw new CompletionException(Futures.cause(failure));
          }
          member.markChecked();
          return member.isProxy();
        })
        .thenAccept(proxy -> {
          if (proxy) {
            throw new CallFailedException(Status.FAILED_PRECONDITION.withDescription(PROBLEM));
          }
        });
  }

  private static boolean isRefusedWatch(Throwable failure) {
    CallFailedException failed = CallFailedException.from(failure);
    return CallFailedException.isPermissionDenied(failure)
        || (failed != null && failed.status().getCode() == Status.Code.UNIMPLEMENTED);
  }

  /** Sends a keep-alive, and accepts its response only from an endpoint that passed the check. */
  static CompletableFuture<Long> keepAlive(
      RpcClient client,
      Member member,
      long lease,
      String readableKey,
      long timeoutNanos,
      @Nullable Consumer<Long> onLateResponse) {
    if (member.isDirect()) {
      return client.callMember(member, Rpcs.keepAlive(lease), timeoutNanos, onLateResponse);
    }
    return refuseProxy(client, member, readableKey, timeoutNanos)
        // The next attempt goes to another endpoint.
        .exceptionallyCompose(failure ->
            CompletableFuture.failedFuture(
                member.isProxy()
                    ? new CallFailedException(Status.UNAVAILABLE.withDescription(PROBLEM))
                    : failure))
        .thenCombine(
            client.callMember(member, Rpcs.keepAlive(lease), timeoutNanos),
            (checked, seconds) -> seconds);
  }
}
