package dev.holdfast.redis.redisson;

import dev.holdfast.redis.connection.Link;
import dev.holdfast.spi.Scheduler;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import org.jspecify.annotations.Nullable;

/** Wakes a claim when Redisson may have deleted the hash. Confined to the session's dispatcher. */
final class ReleaseWatch {

  /** Messages can be lost or forbidden, and a deleted key sends none. */
  private static final Duration POLL = Duration.ofSeconds(1);

  private final SessionParts parts;
  private final String channel;
  private final Runnable wake;
  private @Nullable Link link;
  private Scheduler.Timer timer = () -> {};

  ReleaseWatch(SessionParts parts, String name, Runnable wake) {
    this.parts = parts;
    this.channel = Hashes.channel(name);
    this.wake = () -> parts.events.execute(wake);
  }

  /** Completes when the subscription is in place. */
  CompletionStage<Void> listen(Link current) {
    if (link == current) {
      return CompletableFuture.completedFuture(null);
    }
    stop();
    link = current;
    // The release may have come before the subscription.
    return current.watch(channel, wake).thenRun(wake);
  }

  /** Listens on the link that found the hash busy, and polls. */
  void start(Link current, Duration busyFor) {
    listen(current);
    schedule(wake, busyFor.compareTo(POLL) < 0 ? busyFor.plusMillis(1) : POLL);
  }

  /** Replaces the pending task, which {@link #stop} cancels. */
  void schedule(Runnable task, Duration delay) {
    timer.cancel();
    timer = parts.schedule(task, delay);
  }

  void stop() {
    timer.cancel();
    if (link != null) {
      link.unwatch(channel, wake);
      link = null;
    }
  }
}
