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
 * A client's simulated connection to its store. It replaces its {@link SimulatedSocket} after each
 * disconnect, and reattaches the sessions. Thread-safe.
 */
final class FaultyConnection {

  private static final Duration RECONNECT_DELAY = Duration.ofMillis(10);

  private final Faults faults;
  private final StoreContext context;
  private final String address;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by the mutex.
  private final List<FaultySession> sessions = new ArrayList<>();
  private SimulatedSocket socket;
  private boolean closed;

  /**
   * Creates a connection in the connected state.
   *
   * @param address the store's address, for error messages
   */
  FaultyConnection(Faults faults, StoreContext context, String address) {
    this.faults = faults;
    this.context = context;
    this.address = address;
    this.socket = new SimulatedSocket(context);
    socket.connect();
  }

  /** Returns the current socket, over which notifications are delivered. */
  SimulatedSocket socket() {
    mutex.lock();
    try {
      return socket;
    } finally {
      mutex.unlock();
    }
  }

  /** Whether no call is in flight. */
  boolean isIdle() {
    mutex.lock();
    try {
      return socket.isIdle();
    } finally {
      mutex.unlock();
    }
  }

  StoreSession register(FaultySession session, StoreSession realSession) {
    mutex.lock();
    try {
      session.onOpened(realSession, socket.state() == SimulatedSocket.State.UP);
      sessions.add(session);
      return session;
    } finally {
      mutex.unlock();
    }
  }

  void unregister(FaultySession session) {
    mutex.lock();
    try {
      sessions.remove(session);
    } finally {
      mutex.unlock();
    }
  }

  List<StoreSession> sessions() {
    mutex.lock();
    try {
      return List.copyOf(sessions);
    } finally {
      mutex.unlock();
    }
  }

  void disconnect() {
    mutex.lock();
    try {
      if (closed || socket.state() != SimulatedSocket.State.UP) {
        return;
      }
      List<CompletableFuture<?>> aborted = socket.disconnect();
      socket = new SimulatedSocket(context);
      for (CompletableFuture<?> response : aborted) {
        socket.sendConnectionEvent(
            () -> response.completeExceptionally(unavailable("", "the connection broke")));
      }
      sessions.forEach(session -> session.detach(socket));
    } finally {
      mutex.unlock();
    }
  }

  void reconnect() {
    mutex.lock();
    try {
      if (closed || socket.state() != SimulatedSocket.State.DOWN) {
        return;
      }
      socket.connect();
      List.copyOf(sessions).forEach(session -> session.attach(socket));
    } finally {
      mutex.unlock();
    }
  }

  void disconnect(Duration duration) {
    disconnect();
    context.scheduler().schedule(this::reconnect, duration.toNanos());
  }

  void loseData(double fraction) {
    disconnect();
    mutex.lock();
    try {
      sessions.forEach(session -> session.scheduleDataLoss(fraction));
    } finally {
      mutex.unlock();
    }
    context.scheduler().schedule(this::reconnect, RECONNECT_DELAY.toNanos());
  }

  /**
   * Replaces a socket on which a session renewal timed out. Does nothing if that socket has already
   * been replaced.
   */
  private void reconnectIfCurrent(SimulatedSocket unresponsive) {
    mutex.lock();
    try {
      if (socket != unresponsive || unresponsive.state() != SimulatedSocket.State.UP) {
        return;
      }
    } finally {
      mutex.unlock();
    }
    disconnect(RECONNECT_DELAY);
  }

  void close() {
    List<CompletableFuture<?>> aborted;
    mutex.lock();
    try {
      closed = true;
      aborted = socket.disconnect();
      sessions.clear();
    } finally {
      mutex.unlock();
    }
    aborted.forEach(
        response -> response.completeExceptionally(unavailable("", "the store was closed")));
  }

  <T> CompletableFuture<T> call(
      CallType type, String lockName, Duration timeout, Supplier<CompletionStage<T>> send) {
    CompletableFuture<T> response = new CompletableFuture<>();
    mutex.lock();
    try {
      if (closed) {
        return CompletableFuture.failedFuture(unavailable(lockName, "the store was closed"));
      }
      SimulatedSocket callSocket = socket;
      if (callSocket.state() != SimulatedSocket.State.UP) {
        callSocket.sendConnectionEvent(
            () -> response.completeExceptionally(unavailable(lockName, "not connected")));
        return response;
      }
      DeliveryFault fault = faults.chooseCallFault(type);
      long callId = callSocket.addCall(response);
      boolean lost = !fault.requestArrives() || !fault.responseArrives();
      // A lost call always times out, so shorten its timeout to keep tests fast.
      Duration effectiveTimeout =
          lost && timeout.compareTo(FaultyStore.LOST_CALL_TIMEOUT) > 0
              ? FaultyStore.LOST_CALL_TIMEOUT
              : timeout;
      Timer timer =
          context
              .scheduler()
              .schedule(
                  () -> onTimeout(type, lockName, callSocket, response),
                  effectiveTimeout.toNanos());
      var _ = response.whenComplete((result, failure) -> onCompleted(callSocket, callId, timer));
      if (fault.requestArrives()) {
        callSocket.sendToStore(
            () -> deliver(callSocket, fault, response, send), fault.requestDelay());
      }
      return response;
    } finally {
      mutex.unlock();
    }
  }

  private void onTimeout(
      CallType type, String lockName, SimulatedSocket callSocket, CompletableFuture<?> response) {
    if (response.completeExceptionally(unavailable(lockName, "no response in time"))
        && type == CallType.RENEW) {
      reconnectIfCurrent(callSocket);
    }
  }

  private void onCompleted(SimulatedSocket callSocket, long callId, Timer timer) {
    timer.cancel();
    mutex.lock();
    try {
      callSocket.removeCall(callId);
    } finally {
      mutex.unlock();
    }
  }

  private <T> void deliver(
      SimulatedSocket callSocket,
      DeliveryFault fault,
      CompletableFuture<T> response,
      Supplier<CompletionStage<T>> send) {
    if (callSocket.state() == SimulatedSocket.State.BROKEN && !arrivesAfterDisconnect()) {
      return;
    }
    send.get()
        .whenComplete((result, failure) -> {
          if (fault.responseArrives()) {
            callSocket.sendToClient(
                () -> complete(response, result, failure), fault.responseDelay());
          }
        });
  }

  /** A call sent over a broken socket may still arrive until the next socket is connected. */
  private boolean arrivesAfterDisconnect() {
    mutex.lock();
    try {
      return !closed
          && socket.state() == SimulatedSocket.State.DOWN
          && faults.chooseDeliveryAfterDisconnect();
    } finally {
      mutex.unlock();
    }
  }

  private static <T> void complete(
      CompletableFuture<T> response, @Nullable T result, @Nullable Throwable failure) {
    if (failure == null) {
      response.complete(result);
    } else {
      boolean wrapped = failure instanceof CompletionException && failure.getCause() != null;
      response.completeExceptionally(wrapped ? failure.getCause() : failure);
    }
  }

  StoreUnavailableException unavailable(String lockName, String reason) {
    return new StoreUnavailableException(
        "The store " + address + " is unreachable: " + reason, lockName, address, null);
  }
}
