package dev.holdfast.redis.driver;

import io.netty.util.concurrent.FastThreadLocal;
import java.util.function.Supplier;

/**
 * Netty leaves a {@code ThreadLocal} on each thread that initializes it, creates a channel, writes
 * to one or notifies the listener of a promise. On a servlet container's thread, that keeps the
 * class loader of an undeployed application alive. Continuations are affected too, because they run
 * on the calling thread if their stage is already complete.
 */
public final class NettyThreadLocals {

  private NettyThreadLocals() {}

  /** Runs an action, and removes Netty's variables unless the thread already had some. */
  public static <T> T removeAfter(Supplier<T> action) {
    boolean hadNone = FastThreadLocal.size() == 0;
    try {
      return action.get();
    } finally {
      if (hadNone) {
        FastThreadLocal.removeAll();
      }
    }
  }
}
