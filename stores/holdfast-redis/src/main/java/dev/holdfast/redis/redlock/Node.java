package dev.holdfast.redis.redlock;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.connection.LinkKeeper;
import dev.holdfast.redis.flow.Window;
import dev.holdfast.redis.script.FreePlain;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * One of the servers: its link, its vote, and what is to be freed there once it is back.
 *
 * <p>A server that was restarted may have forgotten what it granted. It has no vote until it has
 * run for longer than any lock can last.
 */
final class Node implements LinkKeeper.Listener {

  /** Two roundings of a second: when it started, and when it was asked. */
  private static final Duration ROUNDING = Duration.ofSeconds(1);

  /** What can't be freed expires by itself; this bounds memory while a server is away for long. */
  private static final int DEBTS_MAX = 10_000;

  private static final int REPAYMENTS_IN_FLIGHT_MAX = 32;

  /** A quorum sets the pace, so the commands for a slower node would pile up without a limit. */
  private static final int BACKLOG_MAX = 2048;

  /** Higher, so that acquisitions cannot crowd out extensions. */
  private static final int EXTENSION_BACKLOG_MAX = 2 * BACKLOG_MAX;

  /** A server process, and the latest moment at which it can have started. */
  private record Life(String process, String run, long startedNanos) {}

  /** A command that releases one value; idempotent, and may be sent by any thread. */
  interface Release {
    CompletionStage<FreePlain.Answer> send(Link link);
  }

  private final int index;
  private final String name;
  private final RedlockParts parts;
  private final Subscriptions subscriptions;
  private final AtomicInteger backlog = new AtomicInteger();
  private final Window<String> repayments = new Window<>(REPAYMENTS_IN_FLIGHT_MAX);

  /** The values that may still be set on this node, each with its release. */
  private final Map<String, Release> debts = new ConcurrentHashMap<>();

  /** The releases that are on their way. */
  private final Set<CompletionStage<FreePlain.Answer>> freeing = ConcurrentHashMap.newKeySet();

  // Written once before anything is connected.
  private volatile @Nullable LinkKeeper keeper;
  // Written by onUp, which the keeper calls for one link after the other.
  private volatile @Nullable Life life;
  private volatile long answeredNanos;

  Node(int index, String name, RedlockParts parts) {
    this.index = index;
    this.name = name;
    this.parts = parts;
    this.subscriptions = new Subscriptions(parts, this);
  }

  void keptBy(LinkKeeper links) {
    keeper = links;
  }

  int index() {
    return index;
  }

  String name() {
    return name;
  }

  private LinkKeeper keeper() {
    LinkKeeper links = keeper;
    if (links == null) {
      throw new IllegalStateException("Node " + name + " was not added to the network");
    }
    return links;
  }

  CompletionStage<Void> connect() {
    return keeper().connect();
  }

  /**
   * The present link.
   *
   * @throws HoldfastException if there is none, with the reason
   */
  Link link() {
    return keeper().link();
  }

  /**
   * The present link, for a command that other nodes can decide without this one.
   *
   * @throws HoldfastException if there is none, or if the node is too far behind
   */
  Link linkWithCapacity() {
    return linkBelow(BACKLOG_MAX);
  }

  /** As {@link #linkWithCapacity}, with the limit for extensions. */
  Link linkForExtension() {
    return linkBelow(EXTENSION_BACKLOG_MAX);
  }

  private Link linkBelow(int limit) {
    if (backlog.get() >= limit) {
      throw parts.reason(name + " is too slow: " + limit + " commands await its reply");
    }
    return link();
  }

  /** Counts a command that was sent, until its reply. */
  <T> CompletionStage<T> track(CompletionStage<T> reply) {
    backlog.incrementAndGet();
    return reply.whenComplete(
        (value, failure) -> {
          backlog.decrementAndGet();
          if (failure == null) {
            answeredNanos = parts.now();
          }
        });
  }

  /** Whether it has replied within the node timeout, so that a pending command is only queued. */
  boolean responsive() {
    return parts.now() - answeredNanos < parts.options().nodeTimeout().toNanos();
  }

  Subscriptions subscriptions() {
    return subscriptions;
  }

  /** Tells the server process from others; empty before the first connection. */
  String run() {
    Life now = life;
    return now == null ? "" : now.run();
  }

  /** Whether what it says over a link counts. */
  boolean votes(Link link) {
    return silencedFor(link) <= 0;
  }

  /** Why its answer does not count. */
  String voteless(Link link) {
    if (parts.isTwin(this)) {
      return name + " is the same server as another node, and has no vote";
    }
    return "%s %s restarted less than longestTtl=%s ago and may have forgotten locks; it has no vote for %s more"
        .formatted(
            name,
            link.isIdentified() ? "was" : "may have been",
            DurationText.of(parts.options().longestTtl()),
            DurationText.of(Duration.ofNanos(silencedFor(link))));
  }

  private long silencedFor(Link link) {
    Life now = life;
    if (now == null || !now.process().equals(link.process()) || parts.isTwin(this)) {
      return Long.MAX_VALUE;
    }
    if (parts.options().longestTtl().isZero()) {
      return 0;
    }
    Duration needed = parts.options().longestTtl().plus(ROUNDING);
    return needed.toNanos() - (parts.now() - now.startedNanos());
  }

  @Override
  public void onUp(Link link) {
    Life before = life;
    long started = link.startedNanos();
    if (before != null && !link.isIdentified()) {
      // The uptime may be a proxy's, and the server behind it may just have restarted.
      started = parts.now();
    } else if (before != null) {
      // The server's clock may have been stepped meanwhile; what we have seen ourselves has not.
      boolean same = before.process().equals(link.process());
      long known = same ? before.startedNanos() : answeredNanos;
      started = same == known - started < 0 ? known : started;
    }
    life = new Life(link.process(), link.run(), started);
    if (!link.run().isEmpty()) {
      parts.tellTwins(this);
    }
    answeredNanos = parts.now();
    subscriptions.restore();
    debts.keySet().forEach(value -> repayments.submit(value, () -> repay(value)));
  }

  @Override
  public void onDown(Link link) {
    // The next link pays what this one could not.
  }

  @Override
  public void onMessage(String channel, String message) {
    parts.freed(channel, index);
  }

  /** Frees a lock here if the value holds it; later, if the node is away. */
  CompletionStage<FreePlain.Answer> free(Release release, String value) {
    Link link;
    try {
      link = link();
    } catch (HoldfastException none) {
      owe(release, value, null);
      return CompletableFuture.failedFuture(none);
    }
    return free(link, release, value);
  }

  private CompletionStage<FreePlain.Answer> free(Link link, Release release, String value) {
    CompletionStage<FreePlain.Answer> freed =
        track(release.send(link))
            .whenComplete(
                (answer, failure) -> {
                  if (failure != null) {
                    owe(release, value, link);
                  } else {
                    debts.remove(value);
                  }
                });
    freeing.add(freed);
    return freed.whenComplete((answer, failure) -> freeing.remove(freed));
  }

  /** Completes when the node has answered to the releases that were sent, or can't any more. */
  CompletableFuture<Void> freed() {
    return CompletableFuture.allOf(
            freeing.stream()
                .map(CompletionStage::toCompletableFuture)
                .toArray(CompletableFuture<?>[]::new))
        .exceptionally(failure -> null);
  }

  private void owe(Release release, String value, @Nullable Link failed) {
    if (debts.size() >= DEBTS_MAX) {
      return;
    }
    debts.put(value, release);
    try {
      Link now = link();
      if (now != failed && debts.remove(value) != null) {
        CompletionStage<FreePlain.Answer> unused = free(now, release, value);
      }
    } catch (HoldfastException none) {
      // The next link pays it.
    }
  }

  private CompletionStage<?> repay(String value) {
    Release release = debts.remove(value);
    return release == null ? CompletableFuture.completedFuture(true) : free(release, value);
  }

  @Override
  public String toString() {
    return name;
  }
}
