package dev.holdfast.redis.redlock;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Counts the nodes' replies in one round, and derives the verdict. Each node has a state:
 *
 * <pre>
 * UNSENT  --sent--------------&gt; PENDING
 * PENDING --granted-----------&gt; GRANTED --raise--&gt; RAISING --raised--&gt; RAISED
 * PENDING --held by other-----&gt; HELD_BY_OTHER
 * PENDING, RAISING --failed, timed out--&gt; FAILED
 * </pre>
 *
 * <p>The lease's sequence is the highest that any node has granted. It is valid only once a quorum
 * stores it, so that any later lease, whose quorum overlaps this one, gets a higher sequence. The
 * nodes usually agree; if not, the counters of the granting nodes are <i>raised</i> to it.
 *
 * <p>A grant from a node without a vote (a quarantined or duplicate node) can increase the
 * sequence, but does not count towards the quorum.
 */
final class QuorumVotes {

  private enum State {
    UNSENT,
    PENDING,
    GRANTED,
    RAISING,
    RAISED,
    HELD_BY_OTHER,
    FAILED
  }

  /** The outcome of the round (one acquisition attempt on all nodes), given the replies so far. */
  enum Verdict {
    /** More replies are needed. */
    UNDECIDED,
    /**
     * A quorum has granted the lock and stores its sequence, the counter value from which the
     * fencing token is derived.
     */
    WON,
    /** Some counters must be raised: see {@link #startRaise}. */
    RAISE,
    /** A quorum is no longer possible. */
    LOST
  }

  private final int quorum;
  private final State[] states;
  private final boolean[] hasVote;
  // Per node: the sequence that it certainly stores, and the highest that it was sent in a raise.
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

  /** The size of a majority. */
  static int quorum(int nodes) {
    return nodes / 2 + 1;
  }

  /** Returns an independent copy. */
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
      states[node] = State.HELD_BY_OTHER;
    }
  }

  /** A node timed out, returned an error, or refused the raise. */
  void onFailed(int node) {
    if (states[node] == State.PENDING || states[node] == State.RAISING) {
      states[node] = State.FAILED;
    }
  }

  /** A node has raised its counter, and still stores this round's value. */
  void onRaised(int node, long sequence) {
    if (states[node] == State.RAISING) {
      sequences[node] = Math.max(sequences[node], sequence);
      states[node] = sequences[node] >= raiseTargets[node] ? State.RAISED : State.RAISING;
    }
  }

  /** Marks all pending nodes as failed, and returns them. */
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
    if (countVotesAtHighestSequence() >= quorum) {
      return Verdict.WON;
    }
    if (count(State.GRANTED, State.RAISING, State.RAISED, State.PENDING) < quorum) {
      return Verdict.LOST;
    }
    boolean quorumGranted = count(State.GRANTED, State.RAISING, State.RAISED) >= quorum;
    return quorumGranted && !nodesToRaise().isEmpty() ? Verdict.RAISE : Verdict.UNDECIDED;
  }

  private int countVotesAtHighestSequence() {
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

  /**
   * The granting nodes whose counter is below the current sequence, and that have not yet been sent
   * a command to raise it that far.
   */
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
   * Returns the nodes to raise to the current sequence, and marks them as raising. A node is raised
   * again if a higher sequence was granted meanwhile. Its confirmation of the lower sequence must
   * not count, because an earlier lease may have used that sequence.
   */
  List<Integer> startRaise() {
    List<Integer> toRaise = nodesToRaise();
    for (int node : toRaise) {
      states[node] = State.RAISING;
      raiseTargets[node] = sequence();
    }
    return toRaise;
  }

  /** The highest sequence granted so far, which the lease gets if the round is won. */
  long sequence() {
    long highest = 0;
    for (int node = 0; node < states.length; node++) {
      // Includes nodes whose raise has failed since.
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

  /** Whether no acquire request is pending. */
  boolean isComplete() {
    return !List.of(states).contains(State.PENDING);
  }

  /** The number of voting nodes that have replied, or still may in time. */
  int reachable() {
    return count(State.PENDING, State.GRANTED, State.RAISING, State.RAISED, State.HELD_BY_OTHER);
  }

  /** The number of nodes that have granted, with or without a vote. */
  int grants() {
    int grants = 0;
    for (int node = 0; node < states.length; node++) {
      grants += hasGranted(node) ? 1 : 0;
    }
    return grants;
  }

  /** Whether the round's value may be set on a node, now or by a command in flight. */
  boolean mayHaveKey(int node) {
    return states[node] != State.UNSENT && states[node] != State.HELD_BY_OTHER;
  }

  @Override
  public String toString() {
    return Arrays.toString(states)
        + Arrays.toString(sequences)
        + Arrays.toString(hasVote)
        + Arrays.toString(raiseTargets);
  }
}
