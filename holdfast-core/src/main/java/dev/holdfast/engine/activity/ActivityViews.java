package dev.holdfast.engine.activity;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockKind;
import dev.holdfast.LockSummary;
import dev.holdfast.LockView;
import dev.holdfast.LockView.Holder;
import dev.holdfast.LockView.Party;
import dev.holdfast.LockView.Waiter;
import dev.holdfast.engine.activity.Activity.Hold;
import dev.holdfast.engine.activity.Activity.Wait;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.Token;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Corrects the store's views of locks, which show requests, with the threads in the clients'
 * reports. Reads the reports once, on first use; if that fails, the views stay as they are. Blocks.
 * The fields are guarded by this object until they are loaded, and then constant.
 */
public final class ActivityViews {
  private static final Logger LOGGER = System.getLogger(ActivityViews.class.getName());

  /** The length up to which a queue is filled with waiters that were counted but not named. */
  private static final int QUEUE_MAX = 10_000;

  private final SessionServices client;
  private final Map<String, List<Hold>> holds = new HashMap<>();
  // By lock name. A group has the named waiters of one client that share a request.
  private final Map<String, List<List<Wait>>> groups = new HashMap<>();
  private boolean loaded;

  public ActivityViews(SessionServices client) {
    this.client = client;
  }

  private synchronized void load() {
    if (loaded) {
      return;
    }
    loaded = true;
    try {
      Activity.read(client).values().forEach(this::index);
    } catch (HoldfastException failure) {
      LOGGER.log(Level.DEBUG, "Cannot read the reports of long holds and waits", failure);
    }
  }

  private void index(Activity report) {
    for (Hold hold : report.holds()) {
      holds.computeIfAbsent(hold.name(), name -> new ArrayList<>()).add(hold);
    }
    Map<List<?>, List<Wait>> byRequest =
        report.waits().stream()
            .sorted(Comparator.comparingLong(Wait::since))
            .collect(
                Collectors.groupingBy(wait -> List.of(wait.name(), wait.request(), wait.shared())));
    for (List<Wait> group : byRequest.values()) {
      groups.computeIfAbsent(group.get(0).name(), name -> new ArrayList<>()).add(group);
    }
  }

  public LockSummary correct(LockSummary lock) {
    if (lock.kind() != LockKind.LOCK) {
      return lock;
    }
    load();
    long waiting = lock.waiting();
    for (List<Wait> group : groups.getOrDefault(lock.name(), List.of())) {
      Wait first = group.get(0);
      if (awaitsHandoff(first, lock.holder().stream())) {
        waiting += first.sharers();
      } else if (!first.request().isEmpty() && lock.waiting() > 0) {
        waiting += first.sharers() - 1;
      }
    }
    return new LockSummary(
        lock.name(),
        lock.kind(),
        lock.capacity(),
        lock.holder().map(holder -> withLease(lock.name(), holder)),
        lock.holders(),
        (int) Math.min(waiting, LockSummary.COUNTED_MAX - lock.holders()));
  }

  public LockView correct(LockView view) {
    if (view.kind() != LockKind.LOCK) {
      return view;
    }
    load();
    List<List<Wait>> reported = groups.getOrDefault(view.name(), List.of());
    Map<String, List<Wait>> byRequest = new HashMap<>();
    reported.forEach(group -> byRequest.put(group.get(0).request(), group));
    List<Waiter> queue = new ArrayList<>();
    for (Waiter stored : view.queue()) {
      List<Wait> group = byRequest.get(stored.requestId());
      if (group == null || stored.requestId().isEmpty()) {
        queue.add(stored);
      } else {
        expand(group, queue);
      }
    }
    for (List<Wait> group : reported) {
      if (awaitsHandoff(group.get(0), view.holders().stream())) {
        expand(group, queue);
      }
    }
    List<Holder> holders =
        view.holders().stream().map(holder -> withLease(view.name(), holder)).toList();
    return new LockView(view.name(), view.kind(), view.capacity(), holders, queue);
  }

  private static boolean awaitsHandoff(Wait wait, Stream<Holder> holders) {
    return wait.request().isEmpty()
        && holders
            .map(Holder::party)
            .anyMatch(holder ->
                holder.pid() == wait.party().pid() && holder.host().equals(wait.party().host()));
  }

  private static void expand(List<Wait> group, List<Waiter> queue) {
    Wait first = group.get(0);
    int units = first.shared() ? 1 : LockView.ALL_UNITS;
    for (Wait wait : group) {
      queue.add(
          new Waiter(
              wait.party(),
              Optional.of(Instant.ofEpochMilli(wait.since())),
              wait.request(),
              units));
    }
    Waiter unnamed =
        new Waiter(withThread(first.party(), "", ""), Optional.empty(), first.request(), units);
    int rest = Math.min(first.sharers() - group.size(), QUEUE_MAX - queue.size());
    queue.addAll(Collections.nCopies(Math.max(0, rest), unnamed));
  }

  /** A report applies only to the grant that it names, and never adds a holder. */
  private Holder withLease(String name, Holder stored) {
    for (Hold hold : holds.getOrDefault(name, List.of())) {
      if (Token.sequence(hold.token()) == Token.sequence(stored.fencingToken())
          && !stored.minimumHoldOnly()) {
        return new Holder(
            withThread(stored.party(), hold.party().thread(), hold.party().note()),
            stored.since(),
            stored.remaining(),
            hold.token(),
            stored.units(),
            stored.minimumHoldUntil(),
            /* minimumHoldOnly= */ false);
      }
    }
    return stored;
  }

  private static Party withThread(Party process, String thread, String note) {
    return new Party(process.client(), process.host(), process.pid(), thread, note);
  }
}
