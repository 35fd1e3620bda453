package dev.holdfast.redis.redlock;

import dev.holdfast.redis.redlock.NodeSteps.Command;
import dev.holdfast.redis.redlock.NodeSteps.State;
import java.util.ArrayList;
import java.util.List;

/** A state that {@link TokenSearch} comes to: nodes, clients, and what is on its way. */
final class SearchedWorld {

  static final int NODES = 3;

  enum Phase {
    NEW,
    TRYING,
    HELD,
    EXTENDING,
    OVER
  }

  /** A lease that was given: its number, and on which nodes that kept their data since. */
  record Given(int number, int nodes) {}

  /** One of the clients: what it is about, and its messages to each node. */
  static final class Client {
    Phase phase = Phase.NEW;
    String value = "";
    Tally tally = new Tally(NODES);
    int number;
    int confirmed;
    boolean extended;

    /** Whether the extension under way began behind the restart. */
    boolean proves;

    /** Of a wrong variant: nodes that have said they were raised. */
    int raised;

    boolean raising;
    final List<List<Command>> ways =
        List.of(new ArrayList<>(), new ArrayList<>(), new ArrayList<>());

    Client copy() {
      Client copy = new Client();
      copy.phase = phase;
      copy.value = value;
      copy.tally = tally.copy();
      copy.number = number;
      copy.confirmed = confirmed;
      copy.extended = extended;
      copy.proves = proves;
      copy.raised = raised;
      copy.raising = raising;
      for (int node = 0; node < NODES; node++) {
        copy.ways.get(node).addAll(ways.get(node));
      }
      return copy;
    }

    boolean quiet() {
      return ways.stream().allMatch(List::isEmpty);
    }

    @Override
    public String toString() {
      return phase + value + tally + number + confirmed + extended + proves + raised + raising
          + ways;
    }
  }

  State[] nodes = new State[NODES];
  boolean[] votes = {true, true, true};
  Client[] clients = {new Client(), new Client()};
  List<Given> past = List.of();
  int losses = 1;
  int restarts;

  /** Who held or tried when the node was restarted, and has not proved its lease since. */
  int unproved;

  SearchedWorld copy() {
    SearchedWorld copy = new SearchedWorld();
    copy.nodes = nodes.clone();
    copy.votes = votes.clone();
    copy.clients = new Client[] {clients[0].copy(), clients[1].copy()};
    copy.past = past;
    copy.losses = losses;
    copy.restarts = restarts;
    copy.unproved = unproved;
    return copy;
  }

  @Override
  public String toString() {
    return List.of(nodes).toString()
        + votes[0]
        + votes[1]
        + votes[2]
        + clients[0]
        + clients[1]
        + past
        + losses
        + restarts
        + unproved;
  }
}
