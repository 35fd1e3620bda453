package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.fenced.PausedHolder.PausePoint;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;
import java.util.function.IntFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Pauses a lock-holding process with SIGSTOP until its leases expire, while its fenced calls are
 * blocked at different points of their transactions. This process then acquires the same locks as
 * the successor, and no update may be lost. Covers every lock store, spread over H2, PostgreSQL and
 * MariaDB.
 */
@Tag("slow")
class PausedHolderTest {

  private static final Duration TIMEOUT = Duration.ofMinutes(3);
  private static final Duration TTL = Duration.ofSeconds(6);

  private final List<Bank> banks = new ArrayList<>();

  @Test
  void pausedHolder_rollsBack_unlessItCommitsBeforeSuccessorReads() {
    try (RedisServer a = RedisServer.start();
        RedisServer b = RedisServer.start();
        RedisServer c = RedisServer.start();
        EtcdServer etcd = EtcdServer.start();
        ZooKeeperNode zookeeper = ZooKeeperNode.start();
        RedisSentinel sentinel = RedisSentinel.builder().start();
        RedisCluster cluster = RedisCluster.builder().replicas(0).start()) {
      String nodes =
          Stream.of(a, b, c)
              .map(it -> it.host() + ":" + it.port())
              .collect(Collectors.joining(","));
      List<String> stores =
          List.of(
              a.uri(),
              b.uri() + "?layout=redisson",
              etcd.uri(),
              sentinel.uri(),
              cluster.uri(),
              a.uri().replace("redis:", "redis-plain:"),
              "redlock://" + nodes + "?longestTtl=0s&nodeTimeout=2s",
              zookeeper.uri());
      try (LineProcess holder =
          start(stores, i -> List.of(Database.values()).get(i % 3).create())) {
        pauseHolderAndRunSuccessors(holder);
      } finally {
        banks.forEach(Bank::close);
      }
    }
  }

  /** With default settings, the database ends the transactions, even after their check. */
  @Test
  void pausedHolderOfTheSqlStore_blocksNobodyBeyondItsTtl_andLosesNoUpdate() {
    List<String> urls =
        Stream.of(Database.PGBOUNCER, Database.POSTGRESQL, Database.MARIADB, Database.MYSQL)
            .filter(Database::isAvailable)
            .map(Database::create)
            .toList();
    try (LineProcess holder = start(urls, urls::get)) {
      awaitAll(holder, "reached ");
      holder.pause();
      List<CompletableFuture<Void>> successors = new ArrayList<>();
      forEachCall((bank, id) ->
          successors.add(
              CompletableFuture.runAsync(
                  () -> bank.calls.transactional(id, () -> bank.deposit(id, 10)),
                  task -> new Thread(task).start())));
      assertThat(CompletableFuture.allOf(successors.toArray(CompletableFuture[]::new)))
          .succeedsWithin(TTL.multipliedBy(2));

      holder.resume();
      holder.closeInput();
      awaitAll(holder, "ended ");
      forEachCall((bank, id) -> {
        // A failed commit is reported with Spring's exception.
        String outcome =
            id.endsWith(PausePoint.AFTER_LEASE_CHECK.name())
                ? " org.springframework."
                : " rolled back";
        assertThat(holder.lines()).anyMatch(line -> line.startsWith("ended " + id + outcome));
        assertThat(bank.committedBalance(id)).as(id).isEqualTo(10);
        assertThat(bank.hasGuardTable()).isFalse();
      });
    } finally {
      banks.forEach(Bank::close);
    }
  }

  private LineProcess start(List<String> stores, IntFunction<String> databaseUrls) {
    List<String> arguments = new ArrayList<>();
    for (int i = 0; i < stores.size(); i++) {
      String store = stores.get(i);
      String url = databaseUrls.apply(i);
      Bank bank =
          new Bank.Setup(url, Bank.Access.JDBC)
              .store(store)
              .with("holdfast.fencing.max-wait=2m")
              .start();
      banks.add(bank);
      for (PausePoint point : PausePoint.values()) {
        bank.openAccount(i + ":" + point);
      }
      arguments.addAll(
          List.of(
              store + (store.contains("?") ? "&" : "?") + "ttl=" + TTL.toSeconds() + "s",
              url,
              i % 2 == 1 ? "JPA" : "JDBC"));
    }
    return ChildJvm.of(PausedHolder.class, arguments.toArray(String[]::new)).start();
  }

  private void pauseHolderAndRunSuccessors(LineProcess holder) {
    awaitAll(holder, "reached ");
    holder.pause();
    Set<String> acquired = ConcurrentHashMap.newKeySet();
    Map<String, CompletableFuture<Void>> successors = new HashMap<>();
    forEachCall((bank, id) ->
        successors.put(
            id,
            CompletableFuture.runAsync(
                () ->
                    bank.calls.programmatic(
                        id,
                        () -> {
                          acquired.add(id);
                          bank.transaction(() -> bank.deposit(id, 10));
                        }),
                task -> new Thread(task).start())));
    await().atMost(TIMEOUT).until(() -> acquired.size() == successors.size());
    successors.forEach((id, successor) -> {
      if (id.endsWith(PausePoint.BEFORE_TRANSACTION.name())
          || id.endsWith(PausePoint.BEFORE_WRITE.name())) {
        assertThat(successor).as(id).succeedsWithin(TIMEOUT);
      } else {
        assertThat(successor).as(id).isNotDone();
      }
    });

    holder.resume();
    holder.closeInput();
    awaitAll(holder, "ended ");
    forEachCall((bank, id) -> {
      boolean committed = id.endsWith(PausePoint.AFTER_LEASE_CHECK.name());
      assertThat(holder.lines())
          .contains("ended " + id + (committed ? " committed" : " rolled back"));
      assertThat(successors.get(id)).as(id).succeedsWithin(TIMEOUT);
      assertThat(bank.committedBalance(id)).as(id).isEqualTo(committed ? 11 : 10);
    });
  }

  private void awaitAll(LineProcess holder, String prefix) {
    forEachCall((bank, id) -> holder.await(prefix, TIMEOUT));
  }

  private void forEachCall(BiConsumer<Bank, String> action) {
    for (Bank bank : banks) {
      for (PausePoint point : PausePoint.values()) {
        action.accept(bank, banks.indexOf(bank) + ":" + point);
      }
    }
  }
}
