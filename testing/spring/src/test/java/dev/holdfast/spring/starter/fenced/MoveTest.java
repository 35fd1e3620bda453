package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.StaleTokenException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.jdbc.JdbcFence;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.server.RedisServer;
import java.sql.Connection;
import java.sql.DriverManager;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;

/** Fenced methods while the application moves between its database and Redis. */
@Tag("slow")
class MoveTest {

  private static final int DEPOSITS = 10;

  @AutoClose private final RedisServer redis = RedisServer.start();
  private final List<Long> tokens = new CopyOnWriteArrayList<>();

  private static Bank.Setup onDatabase(String url) {
    return new Bank.Setup(url, Access.JDBC).store("").with("holdfast.store=jdbc");
  }

  private Bank.Setup onRedis(String url) {
    return new Bank.Setup(url, Access.JDBC).store("").with("spring.data.redis.url=" + redis.uri());
  }

  private static LockClient client(Bank bank) {
    return bank.context.getBean(LockClient.class);
  }

  private void deposit(Bank bank, String id) {
    bank.calls.transactional(
        id,
        () -> {
          tokens.add(Bank.lease().fencingToken());
          bank.deposit(id, 1);
        });
  }

  private void depositConcurrently(String id, Bank... banks) throws Exception {
    List<CompletableFuture<Void>> runs = new ArrayList<>();
    for (Bank bank : banks) {
      Runnable work =
          () -> {
            for (int i = 0; i < DEPOSITS; i++) {
              deposit(bank, id);
            }
          };
      runs.add(CompletableFuture.runAsync(work, task -> new Thread(task).start()));
    }
    for (CompletableFuture<Void> run : runs) {
      run.get(2, TimeUnit.MINUTES);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  void fromTheDatabaseToRedis_adjacentStepsLoseNoUpdate(Database database) throws Exception {
    String url = database.create();
    try (Bank first = onDatabase(url).start()) {
      String id = first.openAccount();
      depositConcurrently(id, first);
      assertThat(first.hasGuardTable()).isFalse();

      String user = StoreAddress.parse(url).options().get("user");
      String previous =
          StoreAddress.parse(client(first).location()).with(Map.of("user", user)).withSecrets();
      try (Bank second = onRedis(url).with("holdfast.previous-url=" + previous).start()) {
        assertThat(second.hasGuardTable()).isTrue();
        depositConcurrently(id, first, second);
        deposit(first, id);
        assertThat(Bank.acceptedToken(first.externalJdbc, id))
            .isEqualTo(tokens.get(tokens.size() - 1));
        deposit(second, id);

        try (Bank third = onRedis(url).start()) {
          depositConcurrently(id, second, third);
        }
      }
      assertThat(first.committedBalance(id)).isEqualTo(5 * DEPOSITS + 2);
      assertThat(tokens).isSorted().doesNotHaveDuplicates();
    }
  }

  @Test
  void leavingTheDatabaseWithoutAGuardTable_failsStartup() {
    String url = Database.POSTGRESQL.create();
    onDatabase(url).start().close();
    Bank.Setup moving =
        onRedis(url).with("holdfast.previous-url=" + url, "holdfast.jdbc.initialize-schema=never");

    assertThatThrownBy(moving::start)
        .hasMessageContaining("a move between stores needs the guard table holdfast_guard");
  }

  @Test
  void toTheDatabase_usesTheGuardTable_andRefusesAJdbcFence() throws Exception {
    String url = Database.POSTGRESQL.create();
    try (Bank bank = onDatabase(url).with("holdfast.previous-url=" + redis.uri()).start();
        Connection connection = DriverManager.getConnection(url)) {
      assertThat(bank.hasGuardTable()).isTrue();
      String id = bank.openAccount();
      deposit(bank, id);
      assertThat(tokens).containsExactly(Bank.acceptedToken(bank.externalJdbc, id));

      connection.setAutoCommit(false);
      try (Lease lease = client(bank).lock(id).acquire(Duration.ofSeconds(30))) {
        assertThatThrownBy(() -> JdbcFence.begin(connection, lease))
            .isInstanceOf(IllegalArgumentException.class)
            .hasMessageContaining("JdbcGuard")
            .hasMessageContaining("previous store");
      }
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  @ExtendWith(OutputCaptureExtension.class)
  void storeIsBehind_failureAndLogHaveTheCommand(Database database, CapturedOutput output) {
    long ahead = 7_000_000_000_000_000_000L;
    long withMargin = 7_000_003_686_400_001_023L;
    try (Bank bank = onDatabase(database.create()).start()) {
      bank.createGuardTable();
      String id = bank.openAccount();
      deposit(bank, id);
      bank.externalJdbc.update("UPDATE holdfast_guard SET token = ?", ahead);

      assertThatThrownBy(() -> deposit(bank, id))
          .isInstanceOf(FencedRollbackException.class)
          .hasCauseInstanceOf(StaleTokenException.class)
          .hasMessageContaining("tokens are behind")
          .hasMessageContaining(client(bank).location())
          .hasMessageEndingWith("--above " + withMargin);
      assertThat(output).contains("holds its lock, but fails", "--above " + withMargin);
      bank.assertNothingLeaks();

      client(bank).raiseTokens(ahead);
      deposit(bank, id);
      assertThat(bank.committedBalance(id)).isEqualTo(2);
    }
  }
}
