package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import java.time.Duration;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;

/** The fixture of tests that take Redlock through an exact order of events, in virtual time. */
abstract class RedlockScenario {

  static final Duration TTL = ofSeconds(10);
  static final Duration FOREVER = ofHours(1);
  static final String ACQUIRE = "take-plain";
  static final String RAISE = "raise-plain";
  static final String EXTEND = "extend-plain";
  static final String RELEASE = "free-plain";

  @AutoClose RedisSimulation sim;
  SimulatedSession holder;
  SimulatedSession rival;

  final void start(int nodes) {
    sim = RedisSimulation.withModelServers(1, nodes);
    holder = open();
    rival = open();
  }

  final SimulatedSession open() {
    String scheme = sim.servers.size() == 1 ? "redis-plain" : "redlock";
    return sim.openSession(scheme, "longestTtl=10s&nodeTimeout=2s&timeout=1m", TTL);
  }

  final PlainServerModel node(int index) {
    return (PlainServerModel) sim.servers.get(index);
  }

  final List<Integer> nodesWithKey() {
    return IntStream.range(0, sim.servers.size()).filter(i -> node(i).has(NAME)).boxed().toList();
  }

  final void setForeignKey(int node) {
    node(node).set(NAME, "foreign", FOREVER.toMillis());
  }

  /** Restarts a node without its data, and gives the clients a second to reconnect. */
  final void restart(int node) {
    node(node).restart();
    sim.sessions.forEach(session -> session.route(node).cut(Duration.ZERO));
    sim.time.advance(ofSeconds(1));
    assertThat(sim.sessions).noneMatch(session -> session.route(node).connections.isEmpty());
  }

  final void delayHoldersReplies(String script, Duration delay) {
    holder.routes.forEach(route -> route.delayNextReply(script, delay));
  }

  /** The ways in which a node can fail to confirm its next call of a script. */
  enum Failure {
    ERROR,
    SILENCE,
    LOST_REPLY;

    void inject(Route route, String script) {
      switch (this) {
        case ERROR -> route.interceptOnce(script, Route.Interceptor.REJECT);
        case SILENCE -> route.delayNextReply(script, ofSeconds(5));
        case LOST_REPLY -> route.afterNext(script, () -> route.cut(ofSeconds(1)));
      }
    }
  }
}
