package dev.holdfast.etcd;

import dev.holdfast.etcd.connection.Watches;
import dev.holdfast.etcd.connection.Watches.Watch;
import dev.holdfast.etcd.layout.Entry;
import dev.holdfast.etcd.layout.Line;
import dev.holdfast.etcd.wire.Found;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.etcd.wire.TxnAnswer;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Serial;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * One resource for which requests of this client wait: a mirror of all its entries, kept by one
 * watch. When the mirror says that a request is next, one read of the store itself decides; only
 * then its session is told.
 *
 * <pre>
 *   NOT WATCHING --first waiter--&gt; BEGINNING --begun, and read once--&gt; MIRRORING
 *        ^                            ^                                     |
 *        |                            '-------------- broken ---------------'
 *        '--- nobody has waited for {@link #LINGER_NANOS} --- (any)
 * </pre>
 *
 * <p>All state is touched by tasks of the serial only.
 */
final class Queue implements Watches.Watcher {

  /** So long the watch stays after the last waiter: the next one then costs no beginning. */
  private static final long LINGER_NANOS = Duration.ofSeconds(10).toNanos();

  /** Grants that are confirmed at a time; by default they fit into one transaction. */
  private static final int MOST = 100;

  private static final long RETRY_NANOS = Duration.ofMillis(50).toNanos();

  private final Parts parts;
  private final ResourceId resource;
  private final Look look;
  private final Serial serial = new Serial();
  private final Map<RequestId, Waiter> waiters = new LinkedHashMap<>();
  private final Mirror mirror;
  private final List<Event> early = new ArrayList<>();
  private final Bounds bounds;
  private final Silence silence;
  private @Nullable Watch watch;
  private boolean mirrors;

  // Written by tasks of the serial; where it is read, a stale value costs a longer or shorter read.
  private volatile boolean isLong;

  /** Counts beginnings, so that what belongs to an earlier one is known. */
  private int beginning;

  /** Counts the times at which nobody was left, so that a new waiter keeps the watch. */
  private int idle;

  /** Whether a timer looks later if still nobody waits. */
  private boolean lingers;

  private boolean ended;

  /**
   * Whether a question to the store is on its way, and whether to look anew when it is answered.
   */
  private boolean confirming;

  private boolean checkAgain;

  Queue(Parts parts, ResourceId resource) {
    this.parts = parts;
    this.resource = resource;
    this.look = new Look(parts, resource);
    this.mirror = new Mirror(resource, look.range);
    this.bounds = new Bounds(parts);
    this.silence = new Silence(parts, serial, mirror, this::isAwaited, this::readAnew);
  }

  void enter(Waiter waiter) {
    serial.run(
        () -> {
          if (ended) {
            parts.queues.enter(resource, waiter);
            return;
          }
          if (waiter.session().ended()) {
            return;
          }
          waiters.put(waiter.id(), waiter);
          if (watch == null) {
            watch = parts.cluster.watches().watch(look.range, this);
          }
          silence.expect();
          if (mirrors) {
            dropIfGone(waiter);
          }
          check();
        });
  }

  /** A request does not wait any more. */
  void leave(RequestId id) {
    serial.run(
        () -> {
          if (waiters.remove(id) != null && waiters.isEmpty()) {
            linger();
          }
        });
  }

  /** No request of a session waits any more. */
  void leaveAll(EtcdSession session) {
    serial.run(
        () -> {
          if (waiters.values().removeIf(waiter -> waiter.session() == session)
              && waiters.isEmpty()) {
            linger();
          }
        });
  }

  /** May be asked on any thread. */
  boolean isLong() {
    return isLong;
  }

  /** Whether the mirror is in use. */
  private boolean isAwaited() {
    return !waiters.isEmpty() && !ended;
  }

  private void linger() {
    bounds.clear();
    idle++;
    if (!lingers) {
      lingers = true;
      endLater();
    }
  }

  private void endLater() {
    int since = idle;
    var unused =
        parts.context.scheduler().schedule(() -> serial.run(() -> endIfIdle(since)), LINGER_NANOS);
  }

  private void endIfIdle(int since) {
    lingers = false;
    if (!waiters.isEmpty()) {
      return;
    }
    if (since != idle) {
      lingers = true;
      endLater();
      return;
    }
    ended = true;
    parts.queues.remove(resource, this);
    if (watch != null) {
      watch.end();
    }
  }

  @Override
  public void onBegun(long begunAt) {
    serial.run(
        () -> {
          beginning++;
          early.clear();
          mirrors = false;
          read(beginning);
        });
  }

  @Override
  public void onBroken() {
    serial.run(
        () -> {
          beginning++;
          mirrors = false;
        });
  }

  @Override
  public void onEvents(long at, List<Event> events) {
    serial.run(
        () -> {
          if (!mirrors) {
            early.addAll(events);
            return;
          }
          List<Entry> deleted = new ArrayList<>();
          events.forEach(event -> apply(event).ifPresent(deleted::add));
          deleted.forEach(entry -> dropIfGone(waiters.get(entry.id())));
          check();
        });
  }

  /** The mirror is wrong. What is told until it is read again belongs to the new one. */
  private void readAnew() {
    mirrors = false;
    early.clear();
    read(beginning);
  }

  private void read(int forBeginning) {
    var unused =
        parts
            .calls()
            .repeat(Rpcs.read(Op.inOrder(look.range, 0)), parts.calls().deadline())
            .whenComplete(
                (answer, failure) ->
                    serial.run(
                        () -> {
                          if (forBeginning != beginning || ended) {
                            return;
                          }
                          if (failure == null) {
                            mirror(answer);
                          } else {
                            later(() -> readAgain(forBeginning));
                          }
                        }));
  }

  private void readAgain(int forBeginning) {
    if (forBeginning == beginning && !ended) {
      read(forBeginning);
    }
  }

  private void later(Runnable task) {
    var unused = parts.context.scheduler().schedule(() -> serial.run(task), RETRY_NANOS);
  }

  private void mirror(TxnAnswer answer) {
    mirror.begin(answer.revision(), look.requests(answer.steps().get(0).keys()));
    early.forEach(this::apply);
    early.clear();
    mirrors = true;
    List.copyOf(waiters.values()).forEach(this::dropIfGone);
    check();
  }

  /** The entry that an event has deleted, if it has. */
  private Optional<Entry> apply(Event event) {
    return event.deleted() || look.isRequest(event.key()) ? mirror.apply(event) : Optional.empty();
  }

  /**
   * An entry is deleted because it waits in vain; or with its session, which is told of it; or by
   * hand, and then it is asked again.
   */
  private void dropIfGone(@Nullable Waiter waiter) {
    if (waiter == null || !mirror.lacks(waiter.key(), waiter.created())) {
      return;
    }
    waiters.remove(waiter.id());
    if (waiters.isEmpty()) {
      linger();
    }
    if (mirror.front().inVain(waiter.request().units())) {
      waiter.session().refused(waiter.id());
    }
  }

  /** Looks who of those who wait may be next. */
  private void check() {
    if (!mirrors || waiters.isEmpty()) {
      return;
    }
    isLong = mirror.size() > Look.SEEN_AT_ONCE;
    Line front = mirror.front();
    bounds.watch(front);
    List<Waiter> next = new ArrayList<>();
    for (Entry holder : front.holders()) {
      Waiter waiter = waiters.get(holder.id());
      if (waiter != null && waiter.created() == holder.createRevision()) {
        next.add(waiter);
      }
    }
    confirm(next);
  }

  /**
   * Asks the store itself whether their entries are still there: the watch may be behind, and what
   * it has not told yet may be that a waiter's own session has ended. More is not to be asked: who
   * holds does so until its entry is gone, whatever comes after. One question at a time, so that
   * they are told in their order.
   */
  private void confirm(List<Waiter> next) {
    if (next.isEmpty()) {
      return;
    }
    if (confirming) {
      checkAgain = true;
      return;
    }
    confirming = true;
    List<Waiter> asked = next.subList(0, Math.min(next.size(), MOST));
    checkAgain = asked.size() < next.size();
    List<Op> entries = asked.stream().map(waiter -> Op.look(waiter.key())).toList();
    var unused =
        parts
            .calls()
            .readEach(entries, parts.calls().deadline())
            .whenComplete(
                (answer, failure) ->
                    serial.run(
                        () -> {
                          confirming = false;
                          if (failure == null) {
                            confirmed(asked, answer);
                          } else {
                            later(this::check);
                          }
                          if (checkAgain) {
                            checkAgain = false;
                            check();
                          }
                        }));
  }

  private void confirmed(List<Waiter> asked, List<Found> answer) {
    for (int i = 0; i < asked.size(); i++) {
      Waiter waiter = asked.get(i);
      // If its entry is gone, the watch will tell the same in a moment.
      if (waiter.equals(waiters.get(waiter.id())) && answer.get(i).isCreatedAt(waiter.created())) {
        waiters.remove(waiter.id());
        long session = waiter.session().lease();
        boolean othersWait = mirror.othersCameAfter(waiter.created(), session);
        waiter.session().granted(resource, waiter.id(), parts.grant(waiter.created(), othersWait));
      }
    }
    if (waiters.isEmpty()) {
      linger();
    }
  }
}
