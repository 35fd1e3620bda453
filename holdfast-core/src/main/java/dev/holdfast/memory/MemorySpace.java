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
 * A {@link LockSpace} that threads share.
 *
 * <p><b>Guard.</b> One plain lock around each command. Commands take microseconds and wait for
 * nothing; what they have to tell is only posted to mailboxes, so no other code runs inside the
 * guard but the scheduler's {@code schedule}. A queue served by one thread would order commands
 * just as well, at the price of a thread or of two more hops for each command.
 *
 * <p><b>Time.</b> The space has one clock, that of the client which came first: what a server's
 * clock is elsewhere. Clients whose own clocks differ do no harm.
 */
final class MemorySpace {

  private final TimeSource time;
  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by the guard, as is everything in the model.
  private final Map<String, MemorySession> sessions = new HashMap<>();
  private final LockSpace model = new LockSpace(new SessionRouter());
  private long sessionsOpened;

  /** How many stores and views use the space. Guarded by the registry's guard. */
  private int users;

  MemorySpace(TimeSource time) {
    this.time = time;
  }

  /** For the registry only. */
  int adjustUsers(int delta) {
    users += delta;
    return users;
  }

  /** Carries out one command. What it does must be short and must not complete anything. */
  <T> T execute(Function<CommandContext, T> command) {
    mutex.lock();
    try {
      return command.apply(
          new CommandContext(this, model, new Moment(time.nanos(), time.wallMillis())));
    } finally {
      mutex.unlock();
    }
  }

  /** Makes an id that this space has not seen. Called inside a command. */
  String nextSessionId() {
    sessionsOpened++;
    return "memory-" + sessionsOpened;
  }

  /** Connects a session with its receiver. Called inside a command. */
  void register(String session, MemorySession target) {
    sessions.put(session, target);
  }

  /** Sends a session nothing more. Called inside a command. */
  void unregister(String session) {
    sessions.remove(session);
    model.setListening(session, false);
  }

  /** Hands the model's messages to the mailbox of the session's store. Runs inside a command. */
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
    public void othersWait(String session, RequestId id) {
      MemorySession target = sessions.get(session);
      if (target != null) {
        target.events().onOthersWait(id);
      }
    }

    @Override
    public void refused(String session, RequestId id) {
      MemorySession target = sessions.get(session);
      if (target != null) {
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
