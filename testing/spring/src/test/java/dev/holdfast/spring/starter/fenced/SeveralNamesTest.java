package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests transfers between accounts under one fenced multi-lock. */
@Tag("slow")
class SeveralNamesTest {

  private static final int TRANSFERS = 15;

  private static void transfer(Bank bank, String from, String to, Runnable beforeCommit) {
    bank.calls.several(
        List.of(from, to),
        () -> {
          bank.deposit(from, -1);
          // A nested call reenters one member.
          bank.calls.transactional(to, () -> bank.deposit(to, 1));
          beforeCommit.run();
        });
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, JPA, false",
    "MARIADB, JDBC, false",
    "POSTGRESQL, JDBC, true",
    "MARIADB, JPA, true",
    "MYSQL, JPA, true"
  })
  @CiCases({"POSTGRESQL, JPA, false", "MARIADB, JDBC, false"})
  void transfersInBothDirections_loseNoUpdate_andEveryMemberIsFenced(
      Database database, Access access, boolean sqlStore) {
    Bank.Setup setup = new Bank.Setup(database.create(), access);
    try (RedisServer redis = RedisServer.start();
        Bank first = (sqlStore ? setup.store(Store.SQL) : setup.store(redis.uri())).start();
        Bank second = setup.start()) {
      List.of("a", "b", "c").forEach(first::openAccount);
      List<CompletableFuture<Void>> threads = new ArrayList<>();
      for (String route : List.of("ab", "ba", "bc", "ca", "ac", "ab")) {
        Bank bank = threads.size() % 2 == 0 ? first : second;
        Runnable transfer =
            () -> transfer(bank, route.substring(0, 1), route.substring(1), () -> {});
        threads.add(
            CompletableFuture.runAsync(
                () -> IntStream.range(0, TRANSFERS).forEach(i -> transfer.run()),
                task -> new Thread(task).start()));
      }
      threads.forEach(CompletableFuture::join);
      assertThat(List.of("a", "b", "c"))
          .extracting(first::committedBalance)
          .containsExactly(-TRANSFERS, 0, TRANSFERS);

      for (int superseded = 0; superseded < 2; superseded++) {
        List<String> ids =
            List.of(first.openAccount("x" + superseded), first.openAccount("y" + superseded));
        String id = ids.get(superseded);
        assertThatThrownBy(
                () -> transfer(first, ids.get(0), ids.get(1), () -> first.recordHigherToken(id)))
            .isInstanceOfSatisfying(
                FencedRollbackException.class,
                failure -> assertThat(failure.lockName()).isEqualTo(id));
        assertThat(ids).extracting(first::committedBalance).containsOnly(0);
        first.assertNothingLeaks();
      }
    }
  }
}
