package dev.holdfast.redis.redlock;

import dev.holdfast.redis.redlock.ScriptOracle.Command;
import dev.holdfast.redis.redlock.ScriptOracle.State;
import java.util.ArrayList;
import java.util.List;

/** A state that {@link TokenSearch} comes to: nodes, clients, and what is on its way. */
final class SearchState {

  static final int NODES = 3;

  enum Phase {
    NEW,
    ACQUIRING,
    HELD,
    EXTENDING,
    ENDED
  }

  /** A lease that was given: its number, and on which nodes that kept their data since. */
  record PastLease(int sequence, int nodes) {}

  /** One of the clients: what it is about, and its messages to each node. */
  static final class Client {
    Phase phase = Phase.NEW;
    String value = "";
    QuorumVotes votes = new QuorumVotes(NODES);
    int sequence;
    int confirmed;
    boolean extended;

    /** Whether the extension under way began behind the restart. */
    boolean extendingSinceRestart;

    /** Of a wrong variant: nodes that have said they were raised. */
    int raised;

    boolean raising;
    final List<List<Command>> inFlight =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());

    Client copy() {
      Client copy = new Client();
      copy.phase = phase;
      copy.value = value;
      copy.votes = votes.copy();
      copy.sequence = sequence;
      copy.confirmed = confirmed;
      copy.extended = extended;
      copy.extendingSinceRestart = extendingSinceRestart;
      copy.raised = raised;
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
          + confirmed
          + extended
          + extendingSinceRestart
          + raised
          + raising
          + inFlight;
    }
  }

  State[] nodes = new State[NODES];
  boolean[] hasVote = {true, true, true};
  Client[] clients = {new Client(), new Client()};
  List<PastLease> pastLeases = List.of();
  int lossesLeft = 1;
  int restartsLeft;

  /** Who held or tried when the node was restarted, and has not proved its lease since. */
  int unverifiedClients;

  SearchState copy() {
    SearchState copy = new SearchState();
    copy.nodes = nodes.clone();
    copy.hasVote = hasVote.clone();
    copy.clients = new Client[] {clients[0].copy(), clients[1].copy()};
    copy.pastLeases = pastLeases;
    copy.lossesLeft = lossesLeft;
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
        + lossesLeft
        + restartsLeft
        + unverifiedClients;
  }
}
