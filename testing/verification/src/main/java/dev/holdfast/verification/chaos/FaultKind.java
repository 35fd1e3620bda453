package dev.holdfast.verification.chaos;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The faults that a chaos run injects. Their order matters: first faults of worker processes, then
 * of their networks, then of the servers. The report prints their names. The number is the relative
 * frequency.
 */
enum FaultKind {
  /** A process is killed and replaced. */
  KILL(1),
  /**
   * A process receives SIGTERM while it works under a lease, and is replaced when it has exited.
   */
  TERM(2),
  /**
   * A process is paused after it has checked its lease and before it writes the protected counter.
   * It resumes after another holder has written.
   */
  PAUSE_BEFORE_WRITE(6),
  /** A process is paused for longer than its TTL. */
  LONG_PAUSE(3),
  /** A process is paused for less than its TTL. */
  SHORT_PAUSE(2),
  /** The connections of a process are closed. */
  CUT(3),
  /** The connections of a process are reset. */
  RESET(3),
  /** A process's connections are closed on the client side only. */
  CLIENT_SIDE_CUT(2),
  /** All traffic is held back, for up to two TTLs. */
  BLACK_HOLE(3),
  /** Requests are delivered, but replies and pushes (Redis pub/sub messages) are held back. */
  BLACK_HOLE_REPLIES(2),
  /** Latency is added in both directions. */
  DELAY(2),
  /** Existing connections are closed and new ones are refused. */
  REFUSE(2),
  /** A process cannot reach one of several servers. */
  ONE_SERVER_UNREACHABLE(3),
  /** Pushes are delayed, so that replies overtake them. */
  LATE_PUSHES(2),
  /** A request is dropped and its connection closed. */
  DROP_REQUEST(3),
  /** A reply is dropped and its connection closed. */
  DROP_REPLY(4),
  /** A reply is dropped, and its connection stays open but delivers nothing more. */
  DROP_REPLY_AND_HANG(2),
  /** A push is dropped. The connection continues, and is closed shortly afterwards. */
  DROP_PUSH(5),
  /** A process has a round trip of up to 300 ms, and must still complete leases. */
  SLOW_CLIENT(2),
  /** A server is paused briefly; in a cluster, usually the leader. */
  SERVER_PAUSE(2),
  /** A server is restarted with its data; in a cluster, usually the leader. */
  SERVER_RESTART(1),
  /** A database crashes and recovers from its log, sometimes after more than a TTL. */
  SERVER_CRASH(3),
  /** A database ends one or all of its client connections. */
  BACKEND_TERMINATION(4),
  /**
   * A transaction holds a row lock on a lock's row for up to a TTL, as a fencing token check does.
   */
  ROW_LOCK(2),
  /** A transaction keeps a snapshot open, as a backup does, and leases must still complete. */
  OPEN_SNAPSHOT(2),
  /** A database is read-only for up to two TTLs, after which leases must complete again. */
  READ_ONLY(2),
  /** A server is cut off from the other servers, but not from its clients. */
  SERVER_PARTITION(3),
  /** One of several servers is restarted without its data. */
  SERVER_DATA_LOSS(2),
  /** The only server is killed, and restarted without its data. */
  EMPTY_RESTART(3),
  /** The clocks of one or more servers are stepped, and later restored. */
  CLOCK_STEP(3),
  /** Leadership is transferred to another member. */
  LEADER_MOVE(2),
  /** The store's revision history is compacted. */
  COMPACTION(2),
  /** A process's session is revoked externally. */
  REVOCATION(2),
  /** A primary is killed, and restarted once a replica has been promoted. */
  CRASH_FAILOVER(4),
  /** Like {@link #CRASH_FAILOVER}, but the replicas lack the primary's latest writes. */
  LOSSY_FAILOVER(4),
  /** A primary is paused, and resumed once a replica has been promoted. */
  PAUSE_FAILOVER(3),
  /** The leader is cut off from the other servers until they have elected another. */
  PARTITION_FAILOVER(3),
  /** An operator promotes the replica of a healthy primary. */
  MANUAL_FAILOVER(2),
  /**
   * The Redis Cluster hash slot of a lock migrates to another primary, with its keys temporarily
   * split between the two primaries.
   */
  SLOT_MOVE(5);

  /** Faults of workers and their networks, which apply to every store. */
  static Set<FaultKind> common() {
    return EnumSet.range(KILL, REFUSE);
  }

  /** The faults of individual Redis messages, plus the given ones. */
  static Set<FaultKind> redisMessageFaultsPlus(FaultKind... additional) {
    Set<FaultKind> all = EnumSet.range(LATE_PUSHES, DROP_PUSH);
    Collections.addAll(all, additional);
    return all;
  }

  /** Whether {@link StoreServers#addFaultSteps} implements this fault. */
  boolean isServerFault() {
    return compareTo(SERVER_PAUSE) >= 0;
  }

  boolean isFailover() {
    return this == LEADER_MOVE || EnumSet.range(CRASH_FAILOVER, MANUAL_FAILOVER).contains(this);
  }

  /** Whether the store forgets leases, which their holders must then reclaim. */
  boolean losesLeases() {
    return this == EMPTY_RESTART || this == LOSSY_FAILOVER;
  }

  /**
   * Whether no other fault may be in progress. {@code longestTtl} does not cover a worker that
   * opens a session during a replication stall and then misses the failover.
   */
  boolean runsAlone() {
    return this == LOSSY_FAILOVER;
  }

  /** Whether the locks' state has to survive a move to another server process. */
  boolean movesLockState() {
    return isFailover() || this == SLOT_MOVE || this == SERVER_CRASH || losesLeases();
  }

  /** Whether this fault makes a lock unavailable to all workers for about a TTL. */
  boolean blocksAllWorkers() {
    return this == TERM || this == PAUSE_BEFORE_WRITE || movesLockState();
  }

  /** Whether a run must complete this fault at least once, if the fault applies to the run. */
  boolean isRequired() {
    return this == KILL || blocksAllWorkers();
  }

  /** How often a run must complete this fault. See {@link HolderState}. */
  int requiredCount() {
    return losesLeases() ? 2 : isRequired() ? 1 : 0;
  }

  private final int weight;

  FaultKind(int weight) {
    this.weight = weight;
  }

  /**
   * Returns a list that repeats each kind as many times as its weight. Kinds that expose more bugs
   * have higher weights.
   */
  static List<FaultKind> weighted(Set<FaultKind> kinds) {
    return kinds.stream().flatMap(kind -> Collections.nCopies(kind.weight, kind).stream()).toList();
  }
}
