package dev.holdfast;

import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * A local snapshot of one client's leases, waiters and sessions, for metrics, health checks and
 * logs. For other clients' locks, see {@link LockClient#inspect}.
 *
 * @param held the valid leases, one entry each
 * @param waiting the names with waiters, one entry each
 * @param sessions the live sessions, one for each shard of the store that is in use
 */
public record ClientStatus(List<Held> held, List<Waiting> waiting, List<Session> sessions) {

  /**
   * Copies the lists.
   *
   * @param held the valid leases
   * @param waiting the names with waiters
   * @param sessions the live sessions
   */
  public ClientStatus {
    held = List.copyOf(held);
    waiting = List.copyOf(waiting);
    sessions = List.copyOf(sessions);
  }

  /**
   * The shortest validity of a session.
   *
   * @return how long all sessions are valid without further renewal; empty if there is none
   */
  public Optional<Duration> validity() {
    return sessions.stream().map(Session::remaining).min(Duration::compareTo);
  }

  /**
   * One lease.
   *
   * @param kind what is held
   * @param name its name
   * @param fencingToken its token; meaningless for permits
   * @param exclusive whether the hold is exclusive
   * @param since how long it has been held
   * @param remaining how long it is valid without further renewal
   * @param thread the name of the thread that requested it
   * @param note the request's note; may be empty
   */
  public record Held(
      LockKind kind,
      String name,
      long fencingToken,
      boolean exclusive,
      Duration since,
      Duration remaining,
      String thread,
      String note) {}

  /**
   * The waiters for one name.
   *
   * @param kind the kind of primitive
   * @param name its name
   * @param waiters how many threads and futures of this client wait for it
   */
  public record Waiting(LockKind kind, String name, int waiters) {}

  /**
   * One session: the client's registration in one shard of the store. Its leases end if it is not
   * renewed within its TTL.
   *
   * @param id its ID in the store
   * @param attached whether the session is connected to the store, as far as the client knows
   * @param suspect whether renewal is overdue; no new leases are issued until a renewal is
   *     confirmed
   * @param ttl its TTL
   * @param remaining how long it is valid without further renewal
   */
  public record Session(
      String id, boolean attached, boolean suspect, Duration ttl, Duration remaining) {}
}
