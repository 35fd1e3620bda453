package dev.holdfast.zookeeper.client;

import dev.holdfast.store.support.Futures;
import org.apache.zookeeper.KeeperException.Code;
import org.jspecify.annotations.Nullable;

/**
 * A failed ZooKeeper request. {@link SessionCalls#translate} converts it to an API exception that
 * names the store and the lock.
 */
public final class CallException extends RuntimeException {
  private static final long serialVersionUID = 1L;

  // Null if the client rejected the request without a server error.
  final @Nullable Code code;
  // The node's path or, if the code is null, the reason for the rejection.
  final String detail;

  CallException(@Nullable Code code, String detail) {
    super(code == null ? detail : code + " at " + detail, null, false, false);
    this.code = code;
    this.detail = detail;
  }

  /** Creates a permanent failure, which a retry cannot fix. */
  public static CallException refused(String reason) {
    return new CallException(null, reason);
  }

  /** Whether the server or the client has rejected a request permanently. */
  public static boolean isRefusal(Throwable failure) {
    return Futures.cause(failure) instanceof CallException call
        && (call.code == null || call.code == Code.NOAUTH);
  }

  /** Whether a node's ACL or quota has denied a request. */
  public static boolean isDenied(Throwable failure) {
    return Futures.cause(failure) instanceof CallException call
        && (call.code == Code.NOAUTH || call.code == Code.QUOTAEXCEEDED);
  }

  /** Whether the server reports the session as expired. */
  public static boolean isExpiry(Throwable failure) {
    return Futures.cause(failure) instanceof CallException call && call.code == Code.SESSIONEXPIRED;
  }

  /** Whether a request failed because the connection was lost. */
  public static boolean isConnectionLoss(@Nullable Throwable failure) {
    return failure != null
        && Futures.cause(failure) instanceof CallException call
        && call.code == Code.CONNECTIONLOSS;
  }
}
