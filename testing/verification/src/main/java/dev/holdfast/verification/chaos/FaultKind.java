package dev.holdfast.verification.chaos;

import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/** What is done to the workers, their networks and the servers, in that order. */
enum FaultKind {
  /** A process is killed, and another one started in its place. */
  KILL(1),
  /** A process gets SIGTERM while it works under a lease, and is replaced when it has exited. */
  TERM(2),
  /** A process is stopped between its check and its write, until another holder has written. */
  AIMED_PAUSE(6),
  /** A process is stopped for longer than its TTL, and then goes on. */
  LONG_PAUSE(3),
  /** A process is stopped for less than its TTL. */
  SHORT_PAUSE(2),
  /** The connections of a process are closed. */
  CUT(3),
  /** The connections of a process are reset. */
  RESET(3),
  /** The process sees its connections closed, the server does not. */
  HALF_CUT(2),
  /** Nothing passes in either direction, for up to two TTLs. */
  BLACK_HOLE(3),
  /** Requests pass, answers and messages don't. */
  DEAF_CLIENT(2),
  /** Everything takes longer. */
  DELAY(2),
  /** No new connection, and the present ones are cut. */
  REFUSE(2),
  /** A process can't reach one of several servers. */
  ONE_WAY(3),
  /** Messages take longer than answers. */
  LATE_PUSHES(2),
  /** A request is lost, and its connection with it. */
  DROP_REQUEST(3),
  /** An answer is lost, and its connection with it. */
  DROP_REPLY(4),
  /** An answer is lost, and the connection is silent from then on. */
  SILENCE(2),
  /** A message is lost, and the connection goes on; cut a moment later. */
  DROP_PUSH(5),
  /** The server is stopped for a moment; of several mostly the one that leads. */
  SERVER_PAUSE(2),
  /** The server is restarted with its data; of several mostly the one that leads. */
  SERVER_RESTART(1),
  /** A server is cut off from the other servers, but not from its clients. */
  SERVER_PARTITION(3),
  /** One of several servers is restarted without its data. */
  SERVER_LOSS(2),
  /** The clocks of one or more servers are stepped, and later set right. */
  CLOCK_STEP(3),
  /** Another member of the cluster leads. */
  LEADER_MOVE(2),
  /** The store forgets its history. */
  COMPACTION(2),
  /** Somebody ends the session of a process by force. */
  REVOCATION(2),
  /** A primary is killed, and restarted once a replica has been promoted. */
  CRASH_FAILOVER(4),
  /** A primary is stopped, and resumed once a replica has been promoted. */
  FREEZE_FAILOVER(3),
  /** The leader is cut off from the other servers until they have elected another. */
  PARTITION_FAILOVER(3),
  /** An operator promotes the replica of a healthy primary. */
  MANUAL_FAILOVER(2),
  /** The slot of a lock moves to another primary, with its keys split between both for a time. */
  SLOT_MOVE(5);

  /** Faults of workers and their networks, which apply to every store. */
  static Set<FaultKind> common() {
    return EnumSet.range(KILL, REFUSE);
  }

  /** The faults of single Redis messages, and some more. */
  static Set<FaultKind> messageFaultsAnd(FaultKind... more) {
    Set<FaultKind> all = EnumSet.range(LATE_PUSHES, DROP_PUSH);
    Collections.addAll(all, more);
    return all;
  }

  /** Whether {@link StoreServers#plan} is responsible for it. */
  boolean isServerFault() {
    return compareTo(SERVER_PAUSE) >= 0;
  }

  boolean isFailover() {
    return this == LEADER_MOVE || EnumSet.range(CRASH_FAILOVER, MANUAL_FAILOVER).contains(this);
  }

  boolean changesTopology() {
    return isFailover() || this == SLOT_MOVE;
  }

  /** Whether it makes a lock unavailable to everybody for about a TTL. */
  boolean isBlocking() {
    return this == TERM || this == AIMED_PAUSE || changesTopology();
  }

  /** Whether a run that could inject it fails unless it did. */
  boolean isRequired() {
    return this == KILL || isBlocking();
  }

  private final int weight;

  FaultKind(int weight) {
    this.weight = weight;
  }

  /** Lots to draw from: of what finds more faults there are more. */
  static List<FaultKind> weighted(Set<FaultKind> kinds) {
    return kinds.stream().flatMap(kind -> Collections.nCopies(kind.weight, kind).stream()).toList();
  }
}
