package dev.holdfast.redis.simulation;

import static java.time.Duration.ofHours;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.simulation.RedisProcess.Lineage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;

/**
 * The fixture of tests that take the {@code redis://} store through an exact order of events. A
 * real server runs the scripts, in virtual time.
 */
abstract class NativeScenario {

  static final Duration TTL = ofSeconds(30);
  static final Duration LONG_AGO = ofHours(1);
  static final Duration FOREVER = ofHours(1);
  static final String ACQUIRE = "request-lock-";
  static final String RELEASE = "release-lock";
  static final String RENEW = "extend-session";
  static final String MOVE = "rebase-lock";

  @AutoClose private static VirtualRedis redis;

  @AutoClose RedisSimulation sim;
  RedisProcess server;

  @BeforeAll
  static void startRedis() {
    redis = new VirtualRedis();
  }

  @BeforeEach
  final void startSimulation() {
    sim = new RedisSimulation(1, time -> new ArrayList<>());
    startServer(0, VirtualRedis.NO_DATA, LONG_AGO, Lineage.NONE);
  }

  private void startServer(int number, String data, Duration uptime, Lineage lineage) {
    server = new RedisProcess(redis, sim.time, number, data, uptime, lineage);
    sim.servers.clear();
    sim.servers.add(server);
    routes().forEach(route -> route.server = server);
  }

  private Stream<Route> routes() {
    return Stream.concat(
        sim.sessions.stream().map(session -> session.route(0)),
        sim.clients.stream().map(client -> client.routes().get(0)));
  }

  final SimulatedSession open(String options) {
    SimulatedSession session = sim.openSession("redis", options, TTL);
    session.route(0).reportOneReplica();
    return session;
  }

  /** Leads new connections to a replica that has this data. The old primary keeps running. */
  final void promote(String data) {
    startServer(server.number + 1, data, LONG_AGO, new Lineage(server.replicationId(), true));
  }

  final void failOver(String data) {
    replaceServer(data, LONG_AGO, new Lineage(server.replicationId(), true));
  }

  final void restartEmpty() {
    replaceServer(VirtualRedis.NO_DATA, Duration.ZERO, Lineage.NONE);
  }

  final void replaceServer(String data, Duration uptime, Lineage lineage) {
    server.kill();
    startServer(server.number + 1, data, uptime, lineage);
    routes().forEach(route -> route.cut(Duration.ZERO));
  }

  final void runUntil(BooleanSupplier condition) {
    assertThat(sim.time.runUntil(condition, ofMinutes(2))).isTrue();
  }

  final <T> T result(CompletableFuture<T> call) {
    runUntil(call::isDone);
    return call.join();
  }
}
