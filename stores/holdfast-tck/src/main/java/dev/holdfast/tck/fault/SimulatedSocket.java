package dev.holdfast.tck.fault;

import dev.holdfast.spi.StoreContext;
import java.time.Duration;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/**
 * One connection. A new one is made, not yet up, at the moment the one before breaks, so that news
 * of the break and of what follows stay in order.
 *
 * <pre>
 *   DOWN ── up() ──&gt; UP ── cut() ──&gt; BROKEN
 * </pre>
 *
 * <p>What changes its state or its calls is called inside the store's guard; the state may be read,
 * and letters sent, by anyone.
 */
final class SimulatedSocket {

  enum State {
    DOWN,
    UP,
    BROKEN
  }

  /** Calls on their way to the store. */
  private final Pipe toStore;

  /** Answers and messages on their way to the client. */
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

  /** Breaks the connection. Returns the calls that will get no answer over it. */
  List<CompletableFuture<?>> disconnect() {
    state = State.BROKEN;
    List<CompletableFuture<?>> aborted = List.copyOf(inFlight.values());
    inFlight.clear();
    return aborted;
  }

  /** Notes a call. Returns the ticket to be given back when it is answered. */
  long addCall(CompletableFuture<?> response) {
    lastCallId++;
    inFlight.put(lastCallId, response);
    return lastCallId;
  }

  /** Whether no call waits for its answer. */
  boolean isIdle() {
    return inFlight.isEmpty();
  }

  void removeCall(long callId) {
    inFlight.remove(callId);
  }

  /** Sends a call; it decides itself what to do when the connection has broken meanwhile. */
  void sendToStore(Runnable call, Duration delay) {
    toStore.send(call, delay);
  }

  /** Brings something to the client, unless the connection breaks before it arrives. */
  void sendToClient(Runnable event, Duration delay) {
    toClient.send(
        () -> {
          if (state != State.BROKEN) {
            event.run();
          }
        },
        delay);
  }

  /** Tells the client something about the connection itself, which no break can stop. */
  void notifyClient(Runnable event) {
    toClient.send(event, Duration.ZERO);
  }
}
