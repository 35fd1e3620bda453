package dev.holdfast.zookeeper.connection;

import java.util.Objects;
import java.util.function.Supplier;
import javax.net.ssl.SSLContext;

/**
 * Passes a per-client TLS context to the Apache client, which accepts only the name of a supplier
 * class. The client reads that name from its configuration, then instantiates and calls the class
 * on the same thread, so a thread-local can carry the context.
 */
public final class SslContextSupplier implements Supplier<SSLContext> {

  private static final ThreadLocal<SSLContext> OFFERED = new ThreadLocal<>();

  /**
   * Stores the context for this thread's next call of {@link #get}, and returns the name of this
   * class.
   */
  static String offer(SSLContext context) {
    OFFERED.set(context);
    return SslContextSupplier.class.getName();
  }

  @Override
  public SSLContext get() {
    SSLContext context = OFFERED.get();
    OFFERED.remove();
    return Objects.requireNonNull(context, "No TLS context was offered on this thread");
  }
}
