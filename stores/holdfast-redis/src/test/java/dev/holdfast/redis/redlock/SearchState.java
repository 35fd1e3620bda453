package dev.holdfast.redis.redlock;

import dev.holdfast.redis.redlock.ScriptOracle.Command;
import dev.holdfast.redis.redlock.ScriptOracle.State;
import java.util.ArrayList;
import java.util.List;

/** One state in {@link TokenSearch}: the nodes, the clients and the messages in flight. */
final class SearchState {

  static final int NODES = 3;

  enum Phase {
    NEW,
    ACQUIRING,
    HELD,
    EXTENDING,
    ENDED
  }

  /**
   * A finished lease: its sequence (fencing counter value), and a bit mask of the nodes that stored
   * it and have not lost their data since.
   */
  record PastLease(int sequence, int nodes) {}

  /** A client's state, and its messages in flight to each node. */
  static final class Client {
    Phase phase = Phase.NEW;
    String value = "";
    QuorumVotes votes = new QuorumVotes(NODES);
    int sequence;
    int nodesWithKeyMask;
    boolean extended;

    /** Whether the current lease extension started after the simulated node restart. */
    boolean extendingSinceRestart;

    /**
     * A bit mask of the nodes that have confirmed a lease extension or, in a deliberately faulty
     * variant of the algorithm, a counter increase.
     */
    int acknowledgedNodesMask;

    boolean raising;
    final List<List<Command>> inFlight =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());

    Client copy() {
      Client copy = new Client();
      copy.phase = phase;
      copy.value = value;
      copy.votes = votes.copy();
      copy.sequence = sequence;
      copy.nodesWithKeyMask = nodesWithKeyMask;
      copy.extended = extended;
      copy.extendingSinceRestart = extendingSinceRestart;
      copy.acknowledgedNodesMask = acknowledgedNodesMask;
      copy.raising = raising;
      for (int node = 0; node < NODES; node++) {
        copy.inFlight.get(node).addAll(inFlight.get(node));
      }
      return copy;
    }

    boolean isIdle() {
      return inFlight.stream().allMatch(List::isEmpty);
    }

    @Override
    public String toString() {
      return phase
          + value
          + votes
          + sequence
          + nodesWithKeyMask
          + extended
          + extendingSinceRestart
          + acknowledgedNodesMask
          + raising
          + inFlight;
    }
  }

  State[] nodes = new State[NODES];
  boolean[] hasVote = {true, true, true};
  Client[] clients = {new Client(), new Client()};
  List<PastLease> pastLeases = List.of();
  int messageLossesLeft = 1;
  int restartsLeft;

  /**
   * A bit mask of the clients that were active when a node restarted, and have not extended their
   * lease since. The restarted node cannot vote until this is zero.
   */
  int unverifiedClients;

  SearchState copy() {
    SearchState copy = new SearchState();
    copy.nodes = nodes.clone();
    copy.hasVote = hasVote.clone();
    copy.clients = new Client[] {clients[0].copy(), clients[1].copy()};
    copy.pastLeases = pastLeases;
    copy.messageLossesLeft = messageLossesLeft;
    copy.restartsLeft = restartsLeft;
    copy.unverifiedClients = unverifiedClients;
    return copy;
  }

  @Override
  public String toString() {
    return List.of(nodes).toString()
        + hasVote[0]
        + hasVote[1]
        + hasVote[2]
        + clients[0]
        + clients[1]
        + pastLeases
        + messageLossesLeft
        + restartsLeft
        + unverifiedClients;
  }
}
