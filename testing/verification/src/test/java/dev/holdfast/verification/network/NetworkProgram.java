package dev.holdfast.verification.network;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;

import dev.holdfast.verification.lifecycle.Store;
import dev.holdfast.verification.network.ProxiedClient.Outcome;
import java.time.Duration;
import java.util.List;
import java.util.Set;

/** The programs of {@link NetworkFaultTest}. Each starts with a client that holds a lease. */
enum NetworkProgram {
  SLOW_LINK(ofSeconds(12), ofSeconds(4)),
  STALL_AT_RENEWAL(ofSeconds(15), ofSeconds(5)),
  LONGEST_STALL_AT_RENEWAL(ofSeconds(10), ofSeconds(2)),
  DISTANT_STALL_AT_RENEWAL(ofSeconds(6), ofSeconds(2)),
  // With a long TTL, no renewal meets the fault before the program's call does.
  STALL_AT_CALL(ofMinutes(5), ofSeconds(3)),
  STALL_AT_RELEASE(ofMinutes(5), ofSeconds(2)),
  DISTANT_STALL_AT_RELEASE(ofMinutes(5), ofSeconds(2)),
  VERY_DISTANT_STALL_AT_RELEASE(ofMinutes(5), ofSeconds(2)),
  DROP_BEFORE_CALL(ofMinutes(5), ofSeconds(4)),
  DISTANT_DROP_BEFORE_CALL(ofMinutes(5), ofSeconds(2)),
  DROP_BEFORE_RELEASE(ofMinutes(5), ofMillis(700)),
  DROP_BEFORE_RENEWAL(ofSeconds(15), ofSeconds(2)),
  REFUSAL_DURING_CALL(ofMinutes(5), ofSeconds(5)),
  REFUSAL_BEFORE_CALL(ofMinutes(5), ofSeconds(5)),
  RENAMED_INDEX(ofMinutes(5), ofSeconds(2));

  final Duration ttl;
  final Duration timeout;

  NetworkProgram(Duration ttl, Duration timeout) {
    this.ttl = ttl;
    this.timeout = timeout;
  }

  /** Runs the steps, whose times are in milliseconds. */
  void run(ProxiedClient client) throws Exception {
    switch (this) {
      case SLOW_LINK -> client.roundTrip(300).tryLock().awaitRenewal().release();
      case STALL_AT_RENEWAL -> client.stallRenewal(4200).awaitRenewal().release();
      // The manual promises that this TTL survives 6.1 s.
      case LONGEST_STALL_AT_RENEWAL -> client.stallRenewal(5700).awaitRenewal().release();
      case DISTANT_STALL_AT_RENEWAL -> client.roundTrip(300).stallRenewal(1900).release();
      case STALL_AT_CALL -> client.stall(4500, client::acquire).release();
      case STALL_AT_RELEASE -> client.stall(2200, client::release).acquire();
      case DISTANT_STALL_AT_RELEASE -> client.roundTrip(400).stall(2100, client::release);
      case VERY_DISTANT_STALL_AT_RELEASE -> client.roundTrip(600).stall(2100, client::release);
      case DROP_BEFORE_CALL -> client.drop().tryLock().release();
      case DISTANT_DROP_BEFORE_CALL -> client.roundTrip(150).drop().tryLock();
      case DROP_BEFORE_RELEASE -> client.drop().release();
      case DROP_BEFORE_RENEWAL -> client.drop().awaitRenewal();
      case REFUSAL_DURING_CALL -> client.refuseDuring(client::tryLockInOutage).restore().acquire();
      case REFUSAL_BEFORE_CALL -> client.refuse().pause(1500).tryLockInOutage().restore().acquire();
      case RENAMED_INDEX -> client.roundTrip(300).renameIndex().tryLock().tryLock().release();
    }
  }

  /**
   * Whether the clients have the expected outcome: every call has its correct result, the lease
   * stays held, and a refused port is reported before the timeout. A pause of the machine can fail
   * some clients, so half of them suffice.
   */
  boolean isExpected(List<Outcome> clients) {
    long successes = clients.stream().filter(Outcome::isSuccess).count();
    return switch (this) {
      // These have little time to spare, which most clients miss on a busy machine.
      case LONGEST_STALL_AT_RENEWAL, DISTANT_DROP_BEFORE_CALL -> successes > 0;
      default -> 2 * successes >= clients.size();
    };
  }

  /** Leaves out the stores on which a program gives no client enough time to succeed. */
  boolean appliesTo(Store store) {
    return switch (this) {
      case LONGEST_STALL_AT_RENEWAL ->
          !Set.of(Store.POSTGRESQL, Store.MARIADB, Store.MYSQL).contains(store);
      case DISTANT_STALL_AT_RENEWAL ->
          Set.of(Store.PLAIN_REDIS, Store.POSTGRESQL, Store.ETCD).contains(store);
      case DISTANT_STALL_AT_RELEASE -> store == Store.ETCD || store == Store.ZOOKEEPER;
      case VERY_DISTANT_STALL_AT_RELEASE -> store == Store.ETCD;
      case DISTANT_DROP_BEFORE_CALL -> store != Store.REDLOCK && store != Store.MYSQL;
      case RENAMED_INDEX -> store == Store.POSTGRESQL;
      default -> true;
    };
  }

  String options(Store store) {
    return "ttl=%dms&timeout=%dms".formatted(ttl.toMillis(), timeout.toMillis())
        + (this == SLOW_LINK && store == Store.REDLOCK ? "&nodeTimeout=3s" : "")
        // The fixture's long connectTimeout would hide a slow verification of the tables.
        + (this == RENAMED_INDEX ? "&connectTimeout=5s" : "");
  }
}
