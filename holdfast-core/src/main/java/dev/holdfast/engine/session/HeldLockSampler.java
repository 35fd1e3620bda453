package dev.holdfast.engine.session;

import dev.holdfast.spi.SessionListener.Known;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Selects the held locks that a session renewal verifies in the store: all of them if there are
 * few, otherwise a rotating subset, so that the cost of a renewal does not grow with the number of
 * locks.
 *
 * <p>Thread-safe. A round is one pass over the session's requests (its <i>members</i>). A request
 * that is added during a round may not be verified until the next round.
 */
final class HeldLockSampler {

  static final int SAMPLE_MAX = 100;

  private final Collection<SessionMember> members;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex: the rest of the current round.
  private Iterator<SessionMember> round = Collections.emptyIterator();

  /** Samples from a live view of a concurrent map. */
  HeldLockSampler(Collection<SessionMember> members) {
    this.members = members;
  }

  /** Returns the granted requests that the next renewal verifies. */
  List<Known> nextSample() {
    List<Known> held = new ArrayList<>();
    for (SessionMember member : selectMembers()) {
      member.trackedRequest().filter(Known::held).ifPresent(held::add);
    }
    return held;
  }

  /** A sample never spans two rounds, so a small set is verified completely each time. */
  private List<SessionMember> selectMembers() {
    List<SessionMember> selected = new ArrayList<>();
    mutex.lock();
    try {
      if (!round.hasNext()) {
        round = members.iterator();
      }
      while (selected.size() < SAMPLE_MAX && round.hasNext()) {
        SessionMember member = round.next();
        if (member.holdsExclusively()) {
          selected.add(member);
        }
      }
    } finally {
      mutex.unlock();
    }
    return selected;
  }
}
