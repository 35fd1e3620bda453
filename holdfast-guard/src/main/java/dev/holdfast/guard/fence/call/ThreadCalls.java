package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.protocol.SqlSupplier;
import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** The fenced calls that the current thread is running. */
public final class ThreadCalls {

  private static final ThreadLocal<@Nullable FencedCall> METHOD = new ThreadLocal<>();
  private static final ThreadLocal<@Nullable FencedCall> PLAIN = new ThreadLocal<>();

  private ThreadCalls() {}

  /** The innermost call of a fenced method. It fences every connection that the thread uses. */
  public static @Nullable FencedCall method() {
    return METHOD.get();
  }

  public static void setMethod(@Nullable FencedCall call) {
    METHOD.set(call);
  }

  /** The innermost {@code FencedDatabase} call. It fences only the connection that it borrows. */
  public static @Nullable FencedCall plain() {
    return PLAIN.get();
  }

  public static void setPlain(@Nullable FencedCall call) {
    PLAIN.set(call);
  }

  /** Runs Holdfast's own SQL, which the connection proxies must not treat as the application's. */
  static <T> T callUnfenced(SqlSupplier<T> work) throws SQLException {
    FencedCall call = method();
    setMethod(null);
    try {
      return work.get();
    } finally {
      setMethod(call);
    }
  }

  public static void runUnfenced(FencedCall.SqlAction work) throws SQLException {
    callUnfenced(() -> {
      work.run();
      return true;
    });
  }
}
