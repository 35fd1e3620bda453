package dev.holdfast.demo.environment;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.redis.RedisConnections;
import io.lettuce.core.RedisException;
import java.util.List;
import java.util.Objects;
import java.util.function.Supplier;

/**
 * Polls a store for the lock's holder on its own thread, and records each change in a lane (row) of
 * the demo's timeline.
 */
final class HolderPoller implements AutoCloseable {

  private static final long POLL_MILLIS = 15;

  private final String lane;
  private final EventLog log;
  private final Runnable disconnect;
  private final Thread thread;
  private volatile boolean closed;

  /** The query returns the holder's name, or an empty string if there is none. */
  private HolderPoller(String lane, EventLog log, Supplier<String> query, Runnable disconnect) {
    this.lane = lane;
    this.log = log;
    this.disconnect = disconnect;
    this.thread = new Thread(() -> poll(query), "demo-watch-" + lane);
    thread.setDaemon(true);
  }

  static HolderPoller naive(String lane, EventLog log, String uri, String lock) {
    var redis = RedisConnections.open(uri);
    Supplier<String> query = () -> Objects.requireNonNullElse(redis.sync().get(lock), "");
    return start(new HolderPoller(lane, log, query, redis::close));
  }

  static HolderPoller holdfast(String lane, EventLog log, String uri, String lock) {
    LockClient locks = LockClient.builder(uri).clientName("watch").connect();
    Supplier<String> query =
        () -> {
          List<LockView.Holder> holders = locks.lock(lock).inspect().holders();
          return holders.isEmpty() ? "" : holders.get(0).party().client();
        };
    return start(new HolderPoller(lane, log, query, locks::close));
  }

  private static HolderPoller start(HolderPoller poller) {
    poller.thread.start();
    return poller;
  }

  private void poll(Supplier<String> query) {
    String previous = "";
    try {
      while (!closed) {
        String holder = query.get();
        if (!holder.equals(previous)) {
          log.add(Event.now(lane, EventType.HOLDER_CHANGED, holder));
          previous = holder;
        }
        Thread.sleep(POLL_MILLIS);
      }
    } catch (RedisException | HoldfastException e) {
      // The server was killed, so it no longer records a holder.
      if (!previous.isEmpty()) {
        log.add(Event.now(lane, EventType.HOLDER_CHANGED, ""));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops polling and disconnects. */
  @Override
  public void close() throws InterruptedException {
    closed = true;
    thread.join();
    disconnect.run();
  }
}
