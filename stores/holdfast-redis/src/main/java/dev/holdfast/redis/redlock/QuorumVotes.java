package dev.holdfast.redis.redlock;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Counts the answers of the nodes to one attempt to take a lock, and decides.
 *
 * <pre>
 *   of a node:  UNASKED --asked--> PENDING --granted--> GRANTED --raise--> RAISING --raised--> RAISED
 *                                     |--held by other--> HELD                 |
 *                                     '--failed, overdue--> FAILED <-----------'
 * </pre>
 *
 * <p>The lease's number is the highest that a node has granted. It counts only once a quorum of
 * nodes has it, so that any later lease whose quorum shares a node with this one gets a higher one.
 * Nodes agree as a rule; where they don't, those that granted are raised to it.
 *
 * <p>What a node without a vote grants raises the number, and counts for nothing else.
 */
final class QuorumVotes {

  private enum State {
    UNSENT,
    PENDING,
    GRANTED,
    RAISING,
    RAISED,
    HELD,
    FAILED
  }

  /** What follows from the answers so far. */
  enum Verdict {
    /** More answers are needed. */
    UNDECIDED,
    /** The lock is ours, with the number. */
    WON,
    /** Nodes are to be raised: see {@link #startRaise}. */
    RAISE,
    /** A quorum can't be had any more. */
    LOST
  }

  private final int quorum;
  private final State[] states;
  private final boolean[] hasVote;
  // What each node surely has; and the highest to which it was told to raise.
  private final long[] sequences;
  private final long[] raiseTargets;

  QuorumVotes(int nodes) {
    this.quorum = quorum(nodes);
    this.states = new State[nodes];
    Arrays.fill(states, State.UNSENT);
    this.hasVote = new boolean[nodes];
    this.sequences = new long[nodes];
    this.raiseTargets = new long[nodes];
  }

  private QuorumVotes(QuorumVotes other) {
    this.quorum = other.quorum;
    this.states = other.states.clone();
    this.hasVote = other.hasVote.clone();
    this.sequences = other.sequences.clone();
    this.raiseTargets = other.raiseTargets.clone();
  }

  /** How many of so many nodes decide. */
  static int quorum(int nodes) {
    return nodes / 2 + 1;
  }

  /** The same count, to go on from in another way. */
  QuorumVotes copy() {
    return new QuorumVotes(this);
  }

  void onSent(int node, boolean vote) {
    states[node] = State.PENDING;
    hasVote[node] = vote;
  }

  void onGranted(int node, long sequence) {
    if (states[node] == State.PENDING) {
      states[node] = State.GRANTED;
      sequences[node] = sequence;
    }
  }

  void onHeldByOther(int node) {
    if (states[node] == State.PENDING) {
      states[node] = State.HELD;
    }
  }

  /** A node has not answered, or with an error; or the raise was refused. */
  void onFailed(int node) {
    if (states[node] == State.PENDING || states[node] == State.RAISING) {
      states[node] = State.FAILED;
    }
  }

  /** A node has raised its number, and our value is set there. */
  void onRaised(int node, long sequence) {
    if (states[node] == State.RAISING) {
      sequences[node] = Math.max(sequences[node], sequence);
      states[node] = sequences[node] >= raiseTargets[node] ? State.RAISED : State.RAISING;
    }
  }

  /** Nothing more is waited for. Returns the nodes that had not answered. */
  List<Integer> timeOutPending() {
    List<Integer> timedOut = new ArrayList<>();
    for (int node = 0; node < states.length; node++) {
      if (states[node] == State.PENDING || states[node] == State.RAISING) {
        states[node] = State.FAILED;
        timedOut.add(node);
      }
    }
    return timedOut;
  }

  Verdict verdict() {
    if (confirmed() >= quorum) {
      return Verdict.WON;
    }
    if (count(State.GRANTED, State.RAISING, State.RAISED, State.PENDING) < quorum) {
      return Verdict.LOST;
    }
    boolean enough = count(State.GRANTED, State.RAISING, State.RAISED) >= quorum;
    return enough && !nodesToRaise().isEmpty() ? Verdict.RAISE : Verdict.UNDECIDED;
  }

  private int confirmed() {
    long sequence = sequence();
    int confirmed = 0;
    for (int node = 0; node < states.length; node++) {
      confirmed += hasVote[node] && hasGranted(node) && sequences[node] == sequence ? 1 : 0;
    }
    return confirmed;
  }

  private boolean hasGranted(int node) {
    return states[node] == State.GRANTED
        || states[node] == State.RAISING
        || states[node] == State.RAISED;
  }

  /** The nodes that have granted less than the present number, and were not told to raise to it. */
  private List<Integer> nodesToRaise() {
    long sequence = sequence();
    List<Integer> toRaise = new ArrayList<>();
    for (int node = 0; node < states.length; node++) {
      if (hasGranted(node) && sequences[node] < sequence && raiseTargets[node] < sequence) {
        toRaise.add(node);
      }
    }
    return toRaise;
  }

  /**
   * Tells which nodes are to be raised to the present number. One that is being raised already is
   * raised once more when a node has granted a higher number since: an earlier lease may have had
   * that of the node, and this one must not be counted by it with a lower one.
   */
  List<Integer> startRaise() {
    List<Integer> toRaise = nodesToRaise();
    for (int node : toRaise) {
      states[node] = State.RAISING;
      raiseTargets[node] = sequence();
    }
    return toRaise;
  }

  /** The number of the lease, if there is to be one: the highest that was granted so far. */
  long sequence() {
    long highest = 0;
    for (int node = 0; node < states.length; node++) {
      // Also of a node whose raise has failed since.
      highest = Math.max(highest, sequences[node]);
    }
    return highest;
  }

  private int count(State... wanted) {
    List<State> counted = List.of(wanted);
    int count = 0;
    for (int node = 0; node < states.length; node++) {
      count += hasVote[node] && counted.contains(states[node]) ? 1 : 0;
    }
    return count;
  }

  /** Whether every node that was asked has answered, or will not. */
  boolean isComplete() {
    return !List.of(states).contains(State.PENDING);
  }

  /** How many nodes with a vote have answered, or may still do so in time. */
  int reachable() {
    return count(State.PENDING, State.GRANTED, State.RAISING, State.RAISED, State.HELD);
  }

  /** How many nodes have granted, with a vote or without. */
  int grants() {
    int grants = 0;
    for (int node = 0; node < states.length; node++) {
      grants += hasGranted(node) ? 1 : 0;
    }
    return grants;
  }

  /** Whether the attempt may have left its value on a node, or may still do so. */
  boolean mayHaveKey(int node) {
    return states[node] != State.UNSENT && states[node] != State.HELD;
  }

  @Override
  public String toString() {
    return Arrays.toString(states)
        + Arrays.toString(sequences)
        + Arrays.toString(hasVote)
        + Arrays.toString(raiseTargets);
  }
}
