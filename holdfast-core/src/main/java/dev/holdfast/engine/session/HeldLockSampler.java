package dev.holdfast.engine.session;

import dev.holdfast.spi.SessionListener.Known;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Chooses the held locks that a renewal looks after: all of them while they are few, else some in
 * turn, so that what a renewal costs does not grow with what is held.
 *
 * <p>Thread-safe. Members that join or leave during a round may be looked after in the next one.
 */
final class HeldLockSampler {

  static final int SAMPLE_MAX = 100;

  private final Collection<SessionMember> members;

  private final ReentrantLock mutex = new ReentrantLock();
  // Guarded by mutex: what is left of the present round.
  private Iterator<SessionMember> round = Collections.emptyIterator();

  /** Chooses among the members, a view of a concurrent map. */
  HeldLockSampler(Collection<SessionMember> members) {
    this.members = members;
  }

  /** The next ones. */
  List<Known> nextSample() {
    List<Known> held = new ArrayList<>();
    for (SessionMember member : selectMembers()) {
      member.known().filter(Known::held).ifPresent(held::add);
    }
    return held;
  }

  /** A round ends with the members, so that a small one is whole each time. */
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
