package dev.holdfast.redis.grace;

import dev.holdfast.spi.TimeSource;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/** Warns a client without {@code longestTtl} while others use it. Updated by network threads. */
public final class MissingOptionWarning {

  private static final Logger LOGGER = System.getLogger(MissingOptionWarning.class.getName());

  private final String text;
  private final TimeSource time;
  private final AtomicLong untilNanos;

  public MissingOptionWarning(String store, TimeSource time) {
    this.text =
        store
            + " has clients with longestTtl, but this client lacks it. After a crash, its first lock can give"
            + " their locks two holders. Add their longestTtl to this address (in Spring Boot, holdfast.redis.longest-ttl)";
    this.time = time;
    this.untilNanos = new AtomicLong(time.nanos());
  }

  /** Starts the warning, or keeps it for another session TTL. */
  public void onOthersSeen(Duration ttl) {
    long nowNanos = time.nanos();
    if (untilNanos.getAndSet(nowNanos + ttl.toNanos()) - nowNanos <= 0) {
      LOGGER.log(Level.WARNING, "{0}", text);
    }
  }

  public Stream<String> current() {
    return untilNanos.get() - time.nanos() > 0 ? Stream.of(text) : Stream.empty();
  }
}
