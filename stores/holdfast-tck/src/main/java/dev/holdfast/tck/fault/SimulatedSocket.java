package dev.holdfast.tck.fault;

import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One simulated transport connection. When a socket breaks, its replacement is created immediately
 * in state {@code DOWN}, so that the disconnect event and later events stay in order.
 *
 * <pre>
 * DOWN ── connect() ──&gt; UP ── disconnect() ──&gt; BROKEN
 * </pre>
 *
 * <p>Changes to the state and to the calls in flight require the {@link FaultyConnection}'s mutex.
 * Any thread may read the state and send.
 */
final class SimulatedSocket {

  enum State {
    DOWN,
    UP,
    BROKEN
  }

  private final Pipe toStore;

  /** Carries responses and notifications. */
  private final Pipe toClient;

  private final Map<Long, CompletableFuture<?>> inFlight = new LinkedHashMap<>();
  private long lastCallId;
  private volatile State state = State.DOWN;

  SimulatedSocket(StoreContext context) {
    toStore = new Pipe(context.time(), context.scheduler());
    toClient = new Pipe(context.time(), context.scheduler());
  }

  State state() {
    return state;
  }

  void connect() {
    if (state == State.DOWN) {
      state = State.UP;
    }
  }

  /** Breaks the socket, and returns the calls that were in flight. */
  List<CompletableFuture<?>> disconnect() {
    state = State.BROKEN;
    List<CompletableFuture<?>> aborted = List.copyOf(inFlight.values());
    inFlight.clear();
    return aborted;
  }

  /** Registers a call in flight, and returns the id for {@link #removeCall}. */
  long addCall(CompletableFuture<?> response) {
    lastCallId++;
    inFlight.put(lastCallId, response);
    return lastCallId;
  }

  /** Whether no call is in flight. */
  boolean isIdle() {
    return inFlight.isEmpty();
  }

  void removeCall(long callId) {
    inFlight.remove(callId);
  }

  /**
   * Sends a call to the store. The call runs even if the socket breaks first, so it must check the
   * socket's state.
   */
  void sendToStore(Runnable call, Duration delay) {
    toStore.send(call, delay);
  }

  /** Sends an event to the client. It is dropped if the socket breaks before it arrives. */
  void sendToClient(Runnable event, Duration delay) {
    toClient.send(
        () -> {
          if (state != State.BROKEN) {
            event.run();
          }
        },
        delay);
  }

  /** Sends an event about the connection itself, which is delivered even if the socket breaks. */
  void sendConnectionEvent(Runnable event) {
    toClient.send(event, Duration.ZERO);
  }
}
