package dev.holdfast.etcd.connection;

import dev.holdfast.store.support.Futures;
import io.grpc.Status;
import org.jspecify.annotations.Nullable;

/** A call had no answer, or one that is an error. */
public final class CallFailedException extends RuntimeException {

  // Not sent anywhere: exceptions are serializable by inheritance only.
  private final transient Status status;

  CallFailedException(Status status) {
    super(messageOf(status), status.getCause());
    this.status = status;
  }

  private static String messageOf(Status status) {
    String description = status.getDescription();
    // Behind the first line the driver tells of its own parts, and what a foreign server has sent.
    return description == null
        ? status.getCode().toString()
        : description.lines().findFirst().orElse("");
  }

  Status status() {
    return status;
  }

  String description() {
    return String.valueOf(getMessage());
  }

  /** The failed call in a failure of a stage. */
  static @Nullable CallFailedException from(Throwable failure) {
    return Futures.cause(failure) instanceof CallFailedException failed ? failed : null;
  }

  /**
   * Whether another member, or the same a little later, may answer; nobody knows whether this one
   * did what it was asked.
   */
  public static boolean isTransient(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null
        && switch (failed.status.getCode()) {
          case UNAVAILABLE, DEADLINE_EXCEEDED, CANCELLED, INTERNAL, UNKNOWN, ABORTED -> true;
          case RESOURCE_EXHAUSTED -> !isQuotaExceeded(failure);
          default -> false;
        };
  }

  /** Whether the lease that was named does not exist. */
  public static boolean isLeaseNotFound(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null
        && failed.status.getCode() == Status.Code.NOT_FOUND
        && failed.description().contains("lease not found");
  }

  /** Whether etcd is at its quota. The write that exceeds it fails this way but takes effect. */
  public static boolean isQuotaExceeded(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null && failed.description().contains("space exceeded");
  }

  /** Whether a transaction exceeded {@code --max-txn-ops}, and so had no effect. */
  static boolean isTooManyOps(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null && failed.description().contains("too many operations");
  }

  /** Whether the user lacks a permission. */
  static boolean isPermissionDenied(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null && failed.description().contains("permission denied");
  }

  /** Whether the user has to be logged in anew: tokens end, and rights change. */
  static boolean requiresLogin(Throwable failure) {
    CallFailedException failed = from(failure);
    return failed != null
        && (failed.status.getCode() == Status.Code.UNAUTHENTICATED
            || failed.description().contains("invalid auth token")
            || failed.description().contains("revision of auth store is old")
            || failed.description().contains("revision in header is old"));
  }
}
