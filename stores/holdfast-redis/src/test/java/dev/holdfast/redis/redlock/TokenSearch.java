package dev.holdfast.redis.redlock;

import dev.holdfast.redis.redlock.ScriptOracle.Command;
import dev.holdfast.redis.redlock.ScriptOracle.CommandResult;
import dev.holdfast.redis.redlock.ScriptOracle.Kind;
import dev.holdfast.redis.redlock.ScriptOracle.State;
import dev.holdfast.redis.redlock.SearchState.Client;
import dev.holdfast.redis.redlock.SearchState.PastLease;
import dev.holdfast.redis.redlock.SearchState.Phase;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;

/**
 * A model checker for Redlock. It checks that a lock never has two holders, and that the
 * <i>sequence</i>, the counter value behind the fencing token, increases. To <i>raise</i> a node is
 * to set its counter to the highest sequence that any node granted.
 *
 * <p>Searches breadth-first over every order in which the messages of two clients can reach three
 * nodes. One message may be lost, or one node may restart without its data. Messages between a
 * client and a node keep their order. Time does not pass, so no key expires.
 */
final class TokenSearch {

  /** The algorithm to check: the correct one, or a deliberately faulty variant. */
  enum Variant {
    CORRECT,
    NO_RAISE,
    RAISE_WITHOUT_VALUE_CHECK,
    EXTENDED_WITHOUT_SEQUENCE,
    VOTE_AFTER_RESTART
  }

  private static final int NODES = SearchState.NODES;
  private static final int QUORUM = 2;
  private static final int STATES_MAX = 250_000;
  private static final int STATES_MAX_IF_CORRECT = 40_000;

  private static final class Violation extends RuntimeException {
    private static final long serialVersionUID = 1L;

    Violation(String message) {
      super(message);
    }
  }

  private final ScriptOracle oracle;
  private final Variant variant;
  private final SearchState initial = new SearchState();
  private final Set<String> visited = new HashSet<>();
  private final Deque<SearchState> frontier = new ArrayDeque<>();

  TokenSearch(ScriptOracle oracle, Variant variant, int... counters) {
    this.oracle = oracle;
    this.variant = variant;
    for (int node = 0; node < NODES; node++) {
      initial.nodes[node] = new State("", counters[node]);
    }
  }

  /** A node restarts instead of a message being lost. */
  TokenSearch withRestartWithoutData() {
    initial.restartsLeft = 1;
    initial.messageLossesLeft = 0;
    return this;
  }

  /** Starts with the first client holding nodes 0 and 1, and its request to node 2 in flight. */
  TokenSearch withInitialLease() {
    startAcquire(initial, 0);
    deliver(initial, 0, 0);
    deliver(initial, 0, 1);
    return this;
  }

  int states() {
    return visited.size();
  }

  /** Returns the first violation that is found. */
  Optional<String> run() {
    try {
      add(initial);
      int limit = variant == Variant.CORRECT ? STATES_MAX_IF_CORRECT : STATES_MAX;
      limit = Integer.getInteger("holdfast.search.states", limit);
      while (!frontier.isEmpty() && visited.size() < limit) {
        expand(frontier.remove());
      }
      return Optional.empty();
    } catch (Violation violation) {
      return Optional.ofNullable(violation.getMessage());
    }
  }

  private void add(SearchState state) {
    if (visited.add(state.toString())) {
      frontier.add(state);
    }
  }

  private void branch(SearchState state, Consumer<SearchState> change) {
    SearchState next = state.copy();
    change.accept(next);
    add(next);
  }

  private void expand(SearchState state) {
    for (int c = 0; c < 2; c++) {
      int clientIndex = c;
      Client client = state.clients[clientIndex];
      for (int n = 0; n < NODES; n++) {
        int node = n;
        if (!client.inFlight.get(node).isEmpty()) {
          branch(state, next -> deliver(next, clientIndex, node));
          if (state.messageLossesLeft > 0) {
            branch(state, next -> dropMessage(next, clientIndex, node));
          }
        }
      }
      if (client.phase == Phase.NEW) {
        branch(state, next -> startAcquire(next, clientIndex));
      } else if (client.phase == Phase.ACQUIRING && client.isIdle()) {
        branch(state, next -> release(next, clientIndex));
      } else if (client.phase == Phase.HELD
          || (client.phase == Phase.EXTENDING && client.isIdle())) {
        branch(state, next -> release(next, clientIndex));
        if (client.phase == Phase.HELD && !client.extended && initial.restartsLeft > 0) {
          branch(state, next -> extend(next, clientIndex));
        }
      }
    }
    for (int n = 0; n < NODES; n++) {
      int node = n;
      if (state.restartsLeft > 0) {
        branch(state, next -> restart(next, node));
      }
      if (!state.hasVote[node] && state.unverifiedClients == 0) {
        branch(state, next -> next.hasVote[node] = true);
      }
    }
  }

  // ---- steps -----------------------------------------------------------------------------------

  private static void startAcquire(SearchState state, int clientIndex) {
    Client client = state.clients[clientIndex];
    client.phase = Phase.ACQUIRING;
    client.value = "v" + clientIndex;
    for (int node = 0; node < NODES; node++) {
      client.votes.onSent(node, state.hasVote[node]);
      client.inFlight.get(node).add(new Command(Kind.ACQUIRE, client.value, 0));
    }
  }

  private static void dropMessage(SearchState state, int clientIndex, int node) {
    state.messageLossesLeft--;
    state.clients[clientIndex].inFlight.get(node).remove(0);
  }

  private void deliver(SearchState state, int clientIndex, int node) {
    Client client = state.clients[clientIndex];
    Command command = client.inFlight.get(node).remove(0);
    CommandResult result = oracle.run(state.nodes[node], command);
    state.nodes[node] = result.after();
    switch (command.kind()) {
      case ACQUIRE -> onAcquireReply(state, clientIndex, node, result);
      case RAISE, RAISE_ANYWHERE -> onRaiseReply(state, clientIndex, node, command, result);
      case EXTEND, RESTORE, EXTEND_WITHOUT_SEQUENCE ->
          onExtendReply(state, clientIndex, node, result);
      case RELEASE -> {}
    }
  }

  private void onAcquireReply(SearchState state, int clientIndex, int node, CommandResult result) {
    Client client = state.clients[clientIndex];
    if (client.phase != Phase.ACQUIRING) {
      return;
    }
    if (result.reply().equals("granted")) {
      client.votes.onGranted(node, result.sequence());
    } else {
      client.votes.onHeldByOther(node);
    }
    decide(state, clientIndex);
  }

  private void onRaiseReply(
      SearchState state, int clientIndex, int node, Command command, CommandResult result) {
    Client client = state.clients[clientIndex];
    if (client.phase != Phase.ACQUIRING) {
      return;
    }
    if (!result.reply().equals("raised")) {
      client.votes.onFailed(node);
    } else if (variant == Variant.RAISE_WITHOUT_VALUE_CHECK) {
      client.acknowledgedNodesMask |= 1 << node;
    } else {
      client.votes.onRaised(node, command.sequence());
    }
    decide(state, clientIndex);
  }

  private void decide(SearchState state, int clientIndex) {
    Client client = state.clients[clientIndex];
    switch (variant) {
      case NO_RAISE -> {
        if (client.votes.grants() >= QUORUM) {
          grant(state, clientIndex, client.votes.sequence());
        }
      }
      case RAISE_WITHOUT_VALUE_CHECK -> decideWithoutValueCheck(state, clientIndex);
      default -> {
        switch (client.votes.verdict()) {
          case WON -> grant(state, clientIndex, client.votes.sequence());
          case LOST -> release(state, clientIndex);
          case RAISE -> {
            for (int node : client.votes.startRaise()) {
              client
                  .inFlight
                  .get(node)
                  .add(new Command(Kind.RAISE, client.value, (int) client.votes.sequence()));
            }
          }
          case UNDECIDED -> {}
        }
      }
    }
  }

  private void decideWithoutValueCheck(SearchState state, int clientIndex) {
    Client client = state.clients[clientIndex];
    if (!client.raising && client.votes.grants() >= QUORUM) {
      client.raising = true;
      client.sequence = (int) client.votes.sequence();
      for (int node = 0; node < NODES; node++) {
        client
            .inFlight
            .get(node)
            .add(new Command(Kind.RAISE_ANYWHERE, client.value, client.sequence));
      }
    }
    if (client.raising && Integer.bitCount(client.acknowledgedNodesMask) >= QUORUM) {
      grant(state, clientIndex, client.sequence);
    }
  }

  private void grant(SearchState state, int clientIndex, long sequence) {
    Client client = state.clients[clientIndex];
    client.phase = Phase.HELD;
    client.sequence = (int) sequence;
    client.nodesWithKeyMask = nodesWithValue(state, client.value);
    for (Client other : state.clients) {
      if (other != client && (other.phase == Phase.HELD || other.phase == Phase.EXTENDING)) {
        throw new Violation("two holders: " + state);
      }
    }
    for (PastLease before : state.pastLeases) {
      boolean sharesNode = (before.nodes() & client.nodesWithKeyMask) != 0;
      if (sharesNode && client.sequence <= before.sequence()) {
        throw new Violation(
            "token " + client.sequence + " after " + before.sequence() + ": " + state);
      }
    }
  }

  private static int nodesWithValue(SearchState state, String value) {
    int nodes = 0;
    for (int node = 0; node < NODES; node++) {
      nodes |= state.nodes[node].holder().equals(value) ? 1 << node : 0;
    }
    return nodes;
  }

  private void extend(SearchState state, int clientIndex) {
    Client client = state.clients[clientIndex];
    client.phase = Phase.EXTENDING;
    client.extended = true;
    client.extendingSinceRestart = true;
    Kind kind =
        variant == Variant.EXTENDED_WITHOUT_SEQUENCE ? Kind.EXTEND_WITHOUT_SEQUENCE : Kind.EXTEND;
    client.acknowledgedNodesMask = 0;
    for (int node = 0; node < NODES; node++) {
      client.inFlight.get(node).add(new Command(kind, client.value, client.sequence));
    }
  }

  private static void onExtendReply(
      SearchState state, int clientIndex, int node, CommandResult result) {
    Client client = state.clients[clientIndex];
    if (client.phase != Phase.HELD && client.phase != Phase.EXTENDING) {
      return;
    }
    if (result.reply().equals("none")) {
      // Restores the missing key without waiting for a quorum, which covers more interleavings than
      // the real client can produce.
      client.inFlight.get(node).add(new Command(Kind.RESTORE, client.value, client.sequence));
    } else if (!result.reply().equals("other")) {
      client.nodesWithKeyMask |= 1 << node;
      client.acknowledgedNodesMask |=
          state.hasVote[node] && result.reply().equals("extended") ? 1 << node : 0;
    }
    if (client.phase == Phase.EXTENDING
        && Integer.bitCount(client.acknowledgedNodesMask) >= QUORUM) {
      client.phase = Phase.HELD;
      state.unverifiedClients &= client.extendingSinceRestart ? ~(1 << clientIndex) : ~0;
    }
  }

  /** Abandons the attempt or releases the lease: deletes the value on every node. */
  private static void release(SearchState state, int clientIndex) {
    Client client = state.clients[clientIndex];
    if (client.phase != Phase.ACQUIRING) {
      List<PastLease> past = new ArrayList<>(state.pastLeases);
      past.add(new PastLease(client.sequence, client.nodesWithKeyMask));
      state.pastLeases = List.copyOf(past);
    }
    client.phase = Phase.ENDED;
    state.unverifiedClients &= ~(1 << clientIndex);
    for (List<Command> queue : client.inFlight) {
      queue.add(new Command(Kind.RELEASE, client.value, 0));
    }
  }

  private void restart(SearchState state, int node) {
    state.restartsLeft--;
    state.nodes[node] = new State("", 0);
    state.hasVote[node] = variant == Variant.VOTE_AFTER_RESTART;
    for (int clientIndex = 0; clientIndex < 2; clientIndex++) {
      Client client = state.clients[clientIndex];
      client.inFlight.get(node).clear();
      client.nodesWithKeyMask &= ~(1 << node);
      client.extendingSinceRestart = false;
      boolean alive = client.phase != Phase.NEW && client.phase != Phase.ENDED;
      state.unverifiedClients |= alive ? 1 << clientIndex : 0;
    }
    state.pastLeases =
        state.pastLeases.stream()
            .map(lease -> new PastLease(lease.sequence(), lease.nodes() & ~(1 << node)))
            .toList();
  }
}
