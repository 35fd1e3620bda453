package dev.holdfast.redis.server;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.redis.options.RedisOptions.Eviction;
import dev.holdfast.redis.options.RedisOptions.Topology;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreCheck;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Verifies that a server can hold locks and matches the topology of the address. */
public final class ServerCheck {

  private final RedisOptions options;
  private final RedisErrors errors;

  public ServerCheck(RedisOptions options, RedisErrors errors) {
    this.options = options;
    this.errors = errors;
  }

  /** Returns a check whose messages name the given server. */
  public ServerCheck forServer(Endpoint server) {
    return new ServerCheck(options, errors.forServer(server));
  }

  /**
   * Throws if the server is unsuitable.
   *
   * @param singleSocket whether commands and messages share one connection
   * @return warnings about settings that are tolerated but unsafe
   */
  public List<String> check(ServerInfo info, boolean singleSocket) {
    if (!info.isAtLeast(6, 2)) {
      throw errors.refused(
          "it is version " + info.version() + "; Redis 6.2 or later is needed, or Valkey",
          "",
          null);
    }
    checkMode(info.mode());
    if (info.replica()) {
      throw errors.unavailable(
          options.topology() == Topology.INDEPENDENT
              ? "is a replica and cannot vote; use independent primaries"
              : "is a replica now, and locks require a primary"
                  + (options.topology() == Topology.SINGLE
                      ? "; name the primary, or its sentinels with redis-sentinel://"
                      : ""),
          "",
          null);
    }
    if (info.usesShardedPubSub() && !singleSocket) {
      throw errors.refused(
          "Cluster notifications need RESP3 on Redis 7 and later: remove"
              + " protocol=resp2, and allow the user to run HELLO",
          "",
          null);
    }
    List<String> warnings = new ArrayList<>();
    checkEviction(info).ifPresent(warnings::add);
    if (options.isRedlock() && !info.reportsIdentity()) {
      warnings.add(
          "does not report run_id and master_replid, so a restart just before this client started"
              + " may go unnoticed; use Redlock nodes that are not behind a proxy");
    }
    return warnings.stream().map(text -> "Redis at " + errors.hostAndPort() + " " + text).toList();
  }

  /** Reports whether held locks can be evicted, regardless of the address's eviction option. */
  public StoreFinding evictionFinding(ServerInfo info) {
    StoreCheck check = new StoreCheck("eviction", errors.hostAndPort());
    String policy = info.evictionPolicy();
    if (!(locksHaveTtl() ? info.mayEvict() : info.mayEvictPersistentKeys())) {
      return check.ok(
          "maxmemory-policy " + policy + (info.unlimitedMemory() ? ", no memory limit" : ""));
    }
    return check.problem(
        policy.isEmpty() ? Status.UNKNOWN : Status.UNSAFE,
        policy.isEmpty()
            ? "it does not report its maxmemory-policy"
            : "its maxmemory-policy is " + policy,
        "When memory is full, Redis may evict held locks, which allows two holders.",
        "Set maxmemory-policy to " + safePolicies() + ".");
  }

  /** Whether lock keys have a TTL, in which case the volatile-* policies can evict them too. */
  private boolean locksHaveTtl() {
    return !options.hasSessionsOnly();
  }

  private String safePolicies() {
    return locksHaveTtl() ? "noeviction" : "noeviction or a volatile-* policy";
  }

  private Optional<String> checkEviction(ServerInfo info) {
    StoreFinding finding = evictionFinding(info);
    if (finding.status() == Status.OK) {
      return Optional.empty();
    }
    String risk =
        "may evict held locks, which allows two holders: "
            + finding.detail()
            + ". Use "
            + safePolicies();
    if (finding.status() == Status.UNSAFE
        ? options.refusesEvictingServer()
        : options.eviction() == Eviction.REFUSE) {
      throw errors.refused(
          "it "
              + risk
              + ", or accept that risk with eviction=ignore in the address (in Spring Boot, holdfast.redis.eviction=ignore)",
          "",
          null);
    }
    return options.eviction() == Eviction.IGNORE
        ? Optional.empty()
        : Optional.of(risk + "; eviction=ignore in the address silences this warning");
  }

  private void checkMode(String mode) {
    String required = options.topology() == Topology.CLUSTER ? "cluster" : "standalone";
    if (mode.equals(required)) {
      return;
    }
    if (options.topology() == Topology.INDEPENDENT) {
      // Do not suggest another scheme. The others use a different key format, and programs that
      // share these locks may rely on the single-key format.
      throw errors.refused(
          "it runs as a " + mode + "; plain locks and Redlock need standalone servers", "", null);
    }
    String scheme =
        switch (mode) {
          case "cluster" -> "redis-cluster://";
          case "sentinel" -> "redis-sentinel://HOSTS/MASTER";
          default -> "redis://";
        };
    throw errors.refused("it runs as a " + mode + "; connect to it with " + scheme, "", null);
  }
}
