package dev.holdfast.etcd;

import dev.holdfast.LockView;
import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.EntryText.Minimum;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Token;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** Makes views of lines, which takes one question for each session that holds. */
final class Views {

  private final Parts parts;
  private final long deadlineNanos;

  Views(Parts parts, long deadlineNanos) {
    this.parts = parts;
    this.deadlineNanos = deadlineNanos;
  }

  /** How long each session that holds lives on, in seconds; negative if it has ended. */
  CompletableFuture<Map<Long, Long>> remaining(Collection<Line> lines) {
    CompletableFuture<Map<Long, Long>> all = CompletableFuture.completedFuture(new HashMap<>());
    List<Long> sessions =
        lines.stream()
            .flatMap(line -> line.holders().stream())
            .flatMap(entry -> Stream.of(entry.session(), entry.owner()))
            .filter(lease -> lease != 0)
            .distinct()
            .toList();
    for (long session : sessions) {
      all =
          all.thenCombine(
              parts.calls().repeat(Rpcs.timeToLive(session), deadlineNanos),
              (known, seconds) -> {
                known.put(session, seconds);
                return known;
              });
    }
    return all;
  }

  LockView view(ResourceId resource, Line line, Map<Long, Long> remaining) {
    List<LockView.Holder> holders = new ArrayList<>();
    for (Entry holder : line.holders()) {
      long seconds = remaining.getOrDefault(holder.session(), -1L);
      if (seconds >= 0) {
        holders.add(
            holder(
                line,
                holder,
                Duration.ofSeconds(seconds),
                remaining.getOrDefault(holder.owner(), -1L) < 0));
      }
    }
    List<LockView.Waiter> queue =
        line.waiters().stream()
            .filter(waiter -> waiter.text().minimum().isEmpty())
            .map(
                waiter ->
                    new LockView.Waiter(
                        waiter.party(),
                        Optional.of(waiter.text().sinceMillis())
                            .filter(millis -> millis > 0)
                            .map(Instant::ofEpochMilli),
                        waiter.id().value(),
                        waiter.units()))
            .toList();
    return new LockView(resource.name(), resource.kind().shown(), line.capacity(), holders, queue);
  }

  private LockView.Holder holder(Line line, Entry entry, Duration lease, boolean gone) {
    long sequence = entry.text().minimum().map(Minimum::sequence).orElse(entry.createRevision());
    LockView.Holder holder =
        new LockView.Holder(
            entry.party(),
            Instant.ofEpochMilli(entry.text().sinceMillis()),
            remaining(entry, lease),
            Token.of(sequence, 0),
            entry.units());
    Entry carrier = parts.keys.isShared() ? line.minimumHold(sequence).orElse(entry) : entry;
    long nowMillis = parts.context.time().wallMillis();
    long leftMillis =
        carrier.text().minimum().map(hold -> hold.endsMillis() - nowMillis).orElse(0L);
    return gone || leftMillis > 0
        ? holder.withMinimumHold(
            Instant.ofEpochMilli(nowMillis), gone ? lease : Duration.ofMillis(leftMillis), gone)
        : holder;
  }

  private Duration remaining(Entry holder, Duration session) {
    if (holder.text().bound().isEmpty()) {
      return session;
    }
    long left = holder.text().endsMillis() - parts.context.time().wallMillis();
    Duration bound = Duration.ofMillis(Math.max(0, left));
    return bound.compareTo(session) < 0 ? bound : session;
  }
}
