package dev.holdfast.demo.environment;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockView;
import dev.holdfast.demo.event.Event;
import dev.holdfast.demo.event.EventLog;
import dev.holdfast.demo.event.EventType;
import dev.holdfast.demo.redis.PlainRedis;
import dev.holdfast.demo.redis.RedisAddress;
import java.io.IOException;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Polls a store for the lock's holder on its own thread, and records each change. */
final class HolderPoller implements AutoCloseable {

  private static final long POLL_MILLIS = 15;

  private final String lane;
  private final EventLog log;
  private final HolderQuery query;
  private final Thread thread;
  private volatile boolean closed;

  /** Reads the holder, in the format of one lock implementation. */
  private interface HolderQuery extends AutoCloseable {

    /** The holder's name; empty if there is none. */
    String holder() throws IOException;

    @Override
    void close() throws IOException;
  }

  private HolderPoller(String lane, EventLog log, HolderQuery query) {
    this.lane = lane;
    this.log = log;
    this.query = query;
    this.thread = new Thread(this::run, "demo-watch-" + lane);
    thread.setDaemon(true);
  }

  static HolderPoller naive(String lane, EventLog log, String uri, String lock) throws IOException {
    PlainRedis redis = PlainRedis.connect(RedisAddress.parse(uri));
    return started(
        new HolderPoller(
            lane,
            log,
            new HolderQuery() {
              @Override
              public String holder() throws IOException {
                @Nullable String value = redis.command("GET", lock);
                return value == null ? "" : value;
              }

              @Override
              public void close() throws IOException {
                redis.close();
              }
            }));
  }

  static HolderPoller holdfast(String lane, EventLog log, String uri, String lock) {
    LockClient locks = LockClient.builder(uri).clientName("watch").connect();
    return started(
        new HolderPoller(
            lane,
            log,
            new HolderQuery() {
              @Override
              public String holder() {
                List<LockView.Holder> holders = locks.lock(lock).inspect().holders();
                return holders.isEmpty() ? "" : holders.get(0).party().client();
              }

              @Override
              public void close() {
                locks.close();
              }
            }));
  }

  private static HolderPoller started(HolderPoller poller) {
    poller.thread.start();
    return poller;
  }

  private void run() {
    String previous = "";
    try {
      while (!closed) {
        String holder = query.holder();
        if (!holder.equals(previous)) {
          log.add(Event.now(lane, EventType.HOLDER, holder));
          previous = holder;
        }
        Thread.sleep(POLL_MILLIS);
      }
    } catch (IOException | HoldfastException e) {
      // The server was killed, so it no longer records a holder.
      if (!previous.isEmpty()) {
        log.add(Event.now(lane, EventType.HOLDER, ""));
      }
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
    }
  }

  /** Stops polling and disconnects. */
  @Override
  public void close() throws IOException, InterruptedException {
    closed = true;
    thread.join();
    query.close();
  }
}
