package dev.holdfast.guard.fence.call;

import dev.holdfast.guard.fence.lease.ThreadLeases;
import dev.holdfast.guard.fence.protocol.SqlSupplier;
import java.sql.SQLException;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The fenced calls that the current thread is running. */
public final class ThreadCalls {

  private static final ThreadLocal<@Nullable Supplier<@Nullable FencedCall>> METHODS =
      new ThreadLocal<>();
  private static final ThreadLocal<@Nullable FencedCall> PLAIN = new ThreadLocal<>();

  private ThreadCalls() {}

  /** The innermost call of a fenced method. It fences every connection that the thread uses. */
  public static @Nullable FencedCall method() {
    Supplier<@Nullable FencedCall> methods = METHODS.get();
    return methods == null ? null : methods.get();
  }

  /** Sets what {@link #method} asks; null for a thread without fenced methods. */
  public static void setMethods(@Nullable Supplier<@Nullable FencedCall> methods) {
    METHODS.set(methods);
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
    Supplier<@Nullable FencedCall> methods = METHODS.get();
    ThreadLeases leases = ThreadLeases.current();
    setMethods(null);
    ThreadLeases.setCurrent(null);
    try {
      return work.get();
    } finally {
      setMethods(methods);
      ThreadLeases.setCurrent(leases);
    }
  }

  public static void runUnfenced(FencedCall.SqlAction work) throws SQLException {
    callUnfenced(() -> {
      work.run();
      return true;
    });
  }
}
