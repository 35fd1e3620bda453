package dev.holdfast.tck.fault;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.Scheduler.Timer;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A client's way to its store: one {@link Wire} after the other, the calls over them, and the
 * sessions that are attached to the present one. Thread-safe.
 */
final class Connection {

  private static final Duration RECONNECT_DELAY = Duration.ofMillis(10);

  private final Faults faults;
  private final StoreContext context;
  private final String address;
  private final ReentrantLock guard = new ReentrantLock();

  // Guarded by the guard.
  private final List<FaultySession> sessions = new ArrayList<>();
  private Wire wire;
  private boolean closed;

  /**
   * A connection that is up.
   *
   * @param address of the store, for messages
   */
  Connection(Faults faults, StoreContext context, String address) {
    this.faults = faults;
    this.context = context;
    this.address = address;
    this.wire = new Wire(context);
    wire.up();
  }

  /** The wire in use; for messages, which come over whichever there is. */
  Wire wire() {
    guard.lock();
    try {
      return wire;
    } finally {
      guard.unlock();
    }
  }

  /** Whether no call waits for its answer. */
  boolean isQuiet() {
    guard.lock();
    try {
      return wire.isQuiet();
    } finally {
      guard.unlock();
    }
  }

  // ---- sessions ----------------------------------------------------------------------------

  StoreSession admit(FaultySession session, StoreSession opened) {
    guard.lock();
    try {
      session.opened(opened, wire.state() == Wire.State.UP);
      sessions.add(session);
      return session;
    } finally {
      guard.unlock();
    }
  }

  void forget(FaultySession session) {
    guard.lock();
    try {
      sessions.remove(session);
    } finally {
      guard.unlock();
    }
  }

  List<StoreSession> sessions() {
    guard.lock();
    try {
      return List.copyOf(sessions);
    } finally {
      guard.unlock();
    }
  }

  // ---- breaks ------------------------------------------------------------------------------

  void disconnect() {
    guard.lock();
    try {
      if (closed || wire.state() != Wire.State.UP) {
        return;
      }
      List<CompletableFuture<?>> left = wire.cut();
      wire = new Wire(context);
      for (CompletableFuture<?> answer : left) {
        wire.tell(() -> answer.completeExceptionally(unavailable("", "the connection broke")));
      }
      sessions.forEach(session -> session.detach(wire));
    } finally {
      guard.unlock();
    }
  }

  void reconnect() {
    guard.lock();
    try {
      if (closed || wire.state() != Wire.State.DOWN) {
        return;
      }
      wire.up();
      List.copyOf(sessions).forEach(session -> session.attach(wire));
    } finally {
      guard.unlock();
    }
  }

  void disconnect(Duration duration) {
    disconnect();
    context.scheduler().schedule(this::reconnect, duration.toNanos());
  }

  void loseData(double share) {
    disconnect();
    guard.lock();
    try {
      sessions.forEach(session -> session.suspectLoss(share));
    } finally {
      guard.unlock();
    }
    context.scheduler().schedule(this::reconnect, RECONNECT_DELAY.toNanos());
  }

  /** Replaces a wire over which a renewal had no answer, unless that was done already. */
  private void replace(Wire silent) {
    guard.lock();
    try {
      if (wire != silent || silent.state() != Wire.State.UP) {
        return;
      }
    } finally {
      guard.unlock();
    }
    disconnect(RECONNECT_DELAY);
  }

  void close() {
    List<CompletableFuture<?>> left;
    guard.lock();
    try {
      closed = true;
      left = wire.cut();
      sessions.clear();
    } finally {
      guard.unlock();
    }
    left.forEach(answer -> answer.completeExceptionally(unavailable("", "the store was closed")));
  }

  // ---- calls -------------------------------------------------------------------------------

  <T> CompletableFuture<T> call(
      Call kind, String lockName, Duration timeout, Supplier<CompletionStage<T>> send) {
    CompletableFuture<T> answer = new CompletableFuture<>();
    guard.lock();
    try {
      if (closed) {
        return CompletableFuture.failedFuture(unavailable(lockName, "the store was closed"));
      }
      Wire used = wire;
      if (used.state() != Wire.State.UP) {
        used.tell(() -> answer.completeExceptionally(unavailable(lockName, "not connected")));
        return answer;
      }
      Fate fate = faults.ofCall(kind);
      long ticket = used.expect(answer);
      boolean lost = !fate.arrives() || !fate.answered();
      Duration patience =
          lost && timeout.compareTo(FaultyStore.LOST_CALL) > 0 ? FaultyStore.LOST_CALL : timeout;
      Timer timer =
          context
              .scheduler()
              .schedule(() -> giveUp(kind, lockName, used, answer), patience.toNanos());
      var unused = answer.whenComplete((result, failure) -> finished(used, ticket, timer));
      if (fate.arrives()) {
        used.send(() -> arrive(used, fate, answer, send), fate.there());
      }
      return answer;
    } finally {
      guard.unlock();
    }
  }

  private void giveUp(Call kind, String lockName, Wire used, CompletableFuture<?> answer) {
    if (answer.completeExceptionally(unavailable(lockName, "no answer in time"))
        && kind == Call.RENEW) {
      replace(used);
    }
  }

  private void finished(Wire used, long ticket, Timer timer) {
    timer.cancel();
    guard.lock();
    try {
      used.answered(ticket);
    } finally {
      guard.unlock();
    }
  }

  private <T> void arrive(
      Wire used, Fate fate, CompletableFuture<T> answer, Supplier<CompletionStage<T>> send) {
    if (used.state() == Wire.State.BROKEN && !stillArrives()) {
      return;
    }
    send.get()
        .whenComplete(
            (result, failure) -> {
              if (fate.answered()) {
                used.bring(() -> complete(answer, result, failure), fate.back());
              }
            });
  }

  /** What a broken wire left behind may arrive until a newer one is there. */
  private boolean stillArrives() {
    guard.lock();
    try {
      return !closed && wire.state() == Wire.State.DOWN && faults.arrivesLate();
    } finally {
      guard.unlock();
    }
  }

  private static <T> void complete(
      CompletableFuture<T> answer, @Nullable T result, @Nullable Throwable failure) {
    if (failure == null) {
      answer.complete(result);
    } else {
      boolean wrapped = failure instanceof CompletionException && failure.getCause() != null;
      answer.completeExceptionally(wrapped ? failure.getCause() : failure);
    }
  }

  StoreUnavailableException unavailable(String lockName, String why) {
    return new StoreUnavailableException(
        "The store " + address + " is out of reach: " + why, lockName, address, null);
  }
}
