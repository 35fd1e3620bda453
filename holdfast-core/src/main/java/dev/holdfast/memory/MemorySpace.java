package dev.holdfast.memory;

import dev.holdfast.memory.model.LockSpace;
import dev.holdfast.memory.model.Moment;
import dev.holdfast.memory.model.SessionNotifier;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.LatchEnd;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.Revocation;
import dev.holdfast.spi.TimeSource;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Function;

/**
 * The state that all clients of one named in-memory store share: a thread-safe wrapper around a
 * {@link LockSpace}.
 *
 * <p><b>Locking.</b> Each command (one store operation) runs under one mutex. Commands take
 * microseconds, never block, and only post their messages to the clients' {@link Mailbox}es, so the
 * only external code that runs under the mutex is the scheduler's {@code schedule}. A
 * single-threaded executor would also order commands, but would cost an extra thread, or two extra
 * thread switches per command.
 *
 * <p><b>Time.</b> The first client's clock serves as the server's clock. Other clients' clocks may
 * differ from it.
 */
final class MemorySpace {

  private final TimeSource time;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by mutex, as is everything in the model.
  private final Map<String, MemorySession> sessions = new HashMap<>();
  private final LockSpace model = new LockSpace(new SessionRouter());
  private long sessionsOpened;

  /**
   * The number of {@link MemoryStore}s and {@link MemorySpaceView}s that use this space. Guarded by
   * the mutex of {@link MemorySpaces}.
   */
  private int users;

  MemorySpace(TimeSource time) {
    this.time = time;
  }

  /** Called only by {@link MemorySpaces}. */
  boolean hasUsers() {
    return users != 0;
  }

  /** Changes the number of users. Called only by {@link MemorySpaces}. */
  void adjustUsers(int delta) {
    users += delta;
  }

  /** Executes one command, which must be short and must not complete any future. */
  <T> T execute(Function<CommandContext, T> command) {
    mutex.lock();
    try {
      return command.apply(
          new CommandContext(this, model, new Moment(time.nanos(), time.wallMillis())));
    } finally {
      mutex.unlock();
    }
  }

  /** Generates a session id that is unique in this space. Called inside a command. */
  String nextSessionId() {
    sessionsOpened++;
    return "memory-" + sessionsOpened;
  }

  /** Starts delivering events to a session. Called inside a command. */
  void register(String session, MemorySession target) {
    sessions.put(session, target);
  }

  /** Stops delivering events to a session. Called inside a command. */
  void unregister(String session) {
    sessions.remove(session);
    model.setListening(session, false);
  }

  /** Routes the model's events to the mailbox of the session's store. Runs inside a command. */
  private final class SessionRouter implements SessionNotifier {

    @Override
    public void grant(String session, RequestId id, ResourceId resource, Grant grant) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        target.observeSequence(grant.sequence());
        target.events().onGrant(id, resource, grant);
      }
    }

    @Override
    public void contended(String session, RequestId id) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        target.events().onOthersWait(id);
      }
    }

    @Override
    public void retryNeeded(String session, RequestId id) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        // Despite its name, this event only prompts the client to repeat the request.
        target.events().onRefused(id);
      }
    }

    @Override
    public void latchEnded(String session, RequestId id, long round, LatchEnd end) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        target.observeSequence(round);
        target.events().onLatchEnded(id, round, end);
      }
    }

    @Override
    public void revoked(String session, Revocation revocation) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        target.events().onRevoked(revocation);
      }
    }
  }
}
