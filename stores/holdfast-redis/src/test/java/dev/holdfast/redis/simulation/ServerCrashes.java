package dev.holdfast.redis.simulation;

import dev.holdfast.redis.simulation.RedisProcess.Lineage;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import java.time.Duration;
import java.util.List;
import java.util.Optional;

/**
 * Replaces the primary by a process that lacks some or all of its data. Failovers stay within the
 * guarantee's two conditions, of which an isolation under Sentinel needs only the second:
 *
 * <ul>
 *   <li>The old primary acknowledges no write later than 3 s after the first client has reached the
 *       new one.
 *   <li>The replica has every session, unless the network is reliable, so that every holder
 *       reclaims within 3 s.
 * </ul>
 */
final class ServerCrashes {

  /** How the data is lost. */
  enum Kind {
    EMPTY_RESTART,
    RESTART_FROM_COPY,
    FAILOVER,
    /** A replica is promoted just after it has restarted and caught up. */
    ROLLING_RESTART,
    /** The primary restarts empty, is copied by an old replica, and dies before a client comes. */
    WIPED_REPLICA,
    /** Like that, but both have restarted, the primary from its last snapshot. */
    COPY_OF_A_SNAPSHOT,
    /** The primary deletes its data, and keeps its connections. */
    FLUSH,
    /** The primary is cut off together with some clients, and keeps running after the failover. */
    ISOLATION
  }

  /** The stream of a primary that no client has reached. */
  private static final Lineage UNSEEN_PRIMARY = new Lineage("unseen", true);

  private static final Duration OLD_PRIMARY_LIMIT = Duration.ofSeconds(3);
  private static final Duration BRIEF = Duration.ofMillis(300);
  private static final Duration ISOLATION_TIME = Duration.ofSeconds(30);
  private static final Duration LATE = Duration.ofSeconds(11);

  private final RedisSimulation sim;
  private final VirtualRedis redis;
  private final MixedWorkload workload;
  private final boolean reliableNetwork;
  private final boolean replicatesSessions;
  private RedisProcess primary;
  private RedisProcess previous;
  private String savedData = VirtualRedis.NO_DATA;
  private String replicaData = VirtualRedis.NO_DATA;
  private String savedStream = "";
  private String replicaStream = "";
  private long replicatedAtNanos;
  private long primarySinceNanos;
  private boolean promoted;
  private boolean isolated;

  /** A restart wipes the replica, which then lacks the holders' sessions. */
  private boolean replicaWiped;

  /**
   * Takes over the only server of a simulation.
   *
   * @param reliableNetwork whether clients notice a crash and reach the next process at once
   * @param isolations whether clients may be cut off from the next process nevertheless
   */
  ServerCrashes(
      RedisSimulation sim,
      VirtualRedis redis,
      MixedWorkload workload,
      boolean reliableNetwork,
      boolean isolations) {
    this.workload = workload;
    this.sim = sim;
    this.redis = redis;
    this.reliableNetwork = reliableNetwork;
    this.replicatesSessions = !reliableNetwork || isolations;
    this.primary = (RedisProcess) sim.servers.get(0);
    this.previous = primary;
    observe(primary);
  }

  void inject(Kind kind) {
    if (isolated) {
      return;
    }
    switch (kind) {
      case ISOLATION -> isolate();
      case EMPTY_RESTART -> {
        savedData = VirtualRedis.NO_DATA;
        restart("restarts empty", Duration.ZERO, Lineage.NONE);
      }
      case FLUSH -> {
        sim.log(primary + " is flushed");
        primary.flush();
        if (!reliableNetwork && sim.withProbability(0.5)) {
          workload.contestALock().ifPresent(this::delayHolder);
        }
      }
      case RESTART_FROM_COPY -> {
        if (sim.withProbability(0.15)) {
          save();
        }
        // A snapshot can name its stream. So does a replica that is promoted before it has
        // connected.
        Lineage lineage = sim.withProbability(0.5) ? new Lineage(savedStream, false) : Lineage.NONE;
        restart("restarts from its last snapshot", Duration.ZERO, lineage);
      }
      case WIPED_REPLICA -> {
        savedData = VirtualRedis.NO_DATA;
        restart("wipes its successor", Duration.ofHours(1), UNSEEN_PRIMARY);
      }
      case COPY_OF_A_SNAPSHOT ->
          restart("passes its last snapshot to its successor", Duration.ZERO, UNSEEN_PRIMARY);
      case ROLLING_RESTART -> {
        if (!replicaWiped) {
          replicate();
          failOver(sim.randomDuration(Duration.ofSeconds(2)));
        }
      }
      case FAILOVER -> {
        if (!replicaWiped) {
          // A replica may have been started recently, as in a rolling upgrade.
          failOver(
              sim.withProbability(0.3)
                  ? sim.randomDuration(Duration.ofSeconds(20))
                  : Duration.ofHours(1));
        }
      }
    }
  }

  /** Takes the snapshot that a restart loads. */
  void save() {
    sim.log(primary + " saves a snapshot");
    savedData = primary.copyData();
    savedStream = primary.replicationId();
  }

  /** Lets the replica catch up. It receives nothing more until the next call. */
  void replicate() {
    if (isolated && !primary.hasReplica) {
      return;
    }
    sim.log(primary + " replicates");
    replicaData = primary.copyData();
    replicaStream = primary.replicationId();
    replicatedAtNanos = sim.time.elapsedNanos();
  }

  /**
   * A replica that has completed a sync has a backlog. After its promotion, it therefore keeps its
   * id for {@code repl-backlog-ttl}.
   */
  void changeReplicationId(Duration backlogTtl) {
    if (promoted && sim.time.elapsedNanos() - primarySinceNanos < backlogTtl.toNanos()) {
      return;
    }
    sim.log(primary + " changes its replication id");
    primary.changeReplicationId();
  }

  private void restart(String description, Duration uptime, Lineage lineage) {
    sim.log(primary + " " + description);
    previous.kill();
    primary.kill();
    replicaWiped = true;
    startNext(savedData, uptime, lineage);
    Duration downtime = sim.randomDuration(reliableNetwork ? BRIEF : Duration.ofSeconds(2));
    // The downtime passes while the new process loads its data and refuses connections.
    for (Client client : sim.clients) {
      Route route = client.routes().get(0);
      route.server = primary;
      route.refuseConnections(downtime);
      disconnectFromPrevious(route, noticeDelay());
    }
    if (!reliableNetwork && sim.withProbability(0.5)) {
      workload.contestALock().ifPresent(this::delayHolder);
    }
  }

  /** The holder returns while its lease is valid, but possibly after rivals have had the lock. */
  private void delayHolder(Holding holding) {
    Duration remaining = holding.remaining().get();
    Duration outage = remaining.dividedBy(2).plus(sim.randomDuration(remaining.dividedBy(2)));
    sim.log("cut off for " + outage + ": " + holding);
    holding.client().routes().get(0).cut(outage);
  }

  private void failOver(Duration uptimeAtLastCopy) {
    previous.kill();
    Duration lag = Duration.ofNanos(sim.time.elapsedNanos() - replicatedAtNanos);
    savedData = replicaData;
    savedStream = replicaStream;
    startNext(replicaData, lag.plus(uptimeAtLastCopy), new Lineage(replicaStream, true));
    boolean oldPrimaryRuns = !reliableNetwork && sim.withProbability(0.7);
    sim.log(
        "%s fails over, lag %s%s".formatted(previous, lag, oldPrimaryRuns ? ", and runs on" : ""));
    if (oldPrimaryRuns) {
      limitOldPrimary(previous);
    } else {
      previous.kill();
    }
    Optional<Holding> contested =
        oldPrimaryRuns && sim.withProbability(0.6) ? workload.contestALock() : Optional.empty();
    contested.ifPresentOrElse(
        this::splitClients, () -> sim.clients.forEach(client -> redirect(client, noticeDelay())));
  }

  private void isolate() {
    previous.kill();
    RedisProcess old = primary;
    isolated = true;
    old.hasReplica = false;
    Optional<Holding> contested = workload.contestALock();
    boolean holderStays = sim.withProbability(0.5);
    Duration detection = Duration.ofSeconds(1).plus(sim.randomDuration(Duration.ofSeconds(4)));
    for (Client client : sim.clients) {
      boolean isHolder = contested.filter(it -> it.client().equals(client)).isPresent();
      boolean stays = isHolder ? holderStays : sim.withProbability(holderStays ? 0.2 : 0.8);
      sim.log(client.name() + (stays ? " is cut off with " : " loses ") + old);
      Route route = client.routes().get(0);
      var reachable = route.sentinelsName;
      route.sentinelsName = reachable.and(server -> server != old);
      if (!stays) {
        route.cut(detection);
      }
      sim.schedule(
          stays ? ISOLATION_TIME : detection,
          () -> {
            route.sentinelsName = reachable;
            route.server = primary;
            route.cut(Duration.ZERO);
          });
    }
    sim.schedule(
        detection.minusNanos(1),
        () -> {
          sim.log(old + " is replaced, and runs on");
          startNext(replicaData, Duration.ofHours(1), new Lineage(replicaStream, true));
        });
    sim.schedule(
        ISOLATION_TIME,
        () -> {
          old.kill();
          isolated = false;
        });
  }

  private void limitOldPrimary(RedisProcess old) {
    Duration remaining = OLD_PRIMARY_LIMIT.minus(sim.randomDuration(OLD_PRIMARY_LIMIT));
    primary.onConnection = () -> sim.schedule(remaining, old::kill);
    // The replica would lack a session that is opened now.
    old.beforeScript =
        script -> {
          if (RedisProcess.opensSession(script)) {
            old.kill();
          }
        };
  }

  /**
   * A holder reaches the new primary shortly before its lease ends. The other clients stay with the
   * old primary, which may then expire the lease.
   */
  private void splitClients(Holding holding) {
    Duration outage = holding.remaining().get().minusMillis(1_000 + sim.random.nextInt(3_000));
    sim.log("cut off for " + outage + ": " + holding);
    holding.client().routes().get(0).cut(outage);
    for (Client client : sim.clients) {
      redirect(client, client.equals(holding.client()) ? Duration.ZERO : outage.plusSeconds(6));
    }
  }

  private void redirect(Client client, Duration delay) {
    Route route = client.routes().get(0);
    sim.schedule(delay, () -> route.server = primary);
    disconnectFromPrevious(route, delay);
  }

  private void startNext(String data, Duration uptime, Lineage lineage) {
    previous = primary;
    previous.onSessionOpened = () -> {};
    primarySinceNanos = sim.time.elapsedNanos();
    promoted = lineage.followed();
    primary = new RedisProcess(redis, sim.time, previous.number + 1, data, uptime, lineage);
    observe(primary);
  }

  private void observe(RedisProcess process) {
    process.hasReplica = true;
    if (Long.getLong("seed") != null) {
      process.trace = sim::log;
    }
    process.onSessionOpened =
        () -> {
          if (replicaWiped || replicatesSessions) {
            replicaWiped = false;
            replicate();
          }
        };
  }

  /** Returns how long a client takes to learn of a crash, unless its commands time out first. */
  private Duration noticeDelay() {
    return sim.randomDuration(reliableNetwork || sim.withProbability(0.5) ? BRIEF : LATE);
  }

  private void disconnectFromPrevious(Route route, Duration delay) {
    RedisProcess old = previous;
    sim.schedule(
        delay.plusNanos(1),
        () ->
            List.copyOf(route.connections).stream()
                .filter(connection -> connection.server == old)
                .forEach(SimulatedConnection::close));
  }
}
