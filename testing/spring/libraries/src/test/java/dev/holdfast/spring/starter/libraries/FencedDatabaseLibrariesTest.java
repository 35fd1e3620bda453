package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.guard.jdbc.FencedDatabase;
import dev.holdfast.guard.jdbc.RolledBackException;
import dev.holdfast.testing.server.DatabaseProgram;
import io.agroal.api.AgroalDataSource;
import java.sql.Connection;
import java.time.Duration;
import java.util.concurrent.FutureTask;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSession;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.apache.ibatis.transaction.jdbc.JdbcTransactionFactory;
import org.jdbi.v3.core.Handle;
import org.jdbi.v3.core.Jdbi;
import org.jooq.impl.DSL;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Libraries that commit on the connection of a {@link FencedDatabase}, whose pool knows JTA. */
@Tag("slow")
@ExtendWith(SuiteServers.Resolver.class)
@ParameterizedClass
@EnumSource(DatabaseProgram.class)
class FencedDatabaseLibrariesTest {

  enum Library {
    JOOQ,
    JDBI,
    MYBATIS
  }

  interface Mapper {
    @Select(READ)
    long balance();

    @Update(WRITE + "#{balance}")
    void store(long balance);
  }

  private static final String READ = "SELECT balance FROM account";
  private static final String WRITE = "UPDATE account SET balance = ";
  private static final Duration WAIT = Duration.ofSeconds(30);

  @Parameter DatabaseProgram program;

  private static void deposit(Library library, Connection connection, long amount, Runnable pause) {
    switch (library) {
      case JOOQ ->
          DSL.using(connection)
              .transaction(inner -> {
                long balance = inner.dsl().fetchSingle(READ).get(0, Long.class);
                pause.run();
                inner.dsl().execute(WRITE + "?", balance + amount);
              });
      case JDBI -> {
        try (Handle handle = Jdbi.open(connection)) {
          handle.useTransaction(inner -> {
            long balance = inner.select(READ).mapTo(long.class).one();
            pause.run();
            inner.execute(WRITE + "?", balance + amount);
          });
        }
      }
      case MYBATIS -> {
        var configuration =
            new Configuration(
                new Environment(
                    "bank", new JdbcTransactionFactory(), new DriverManagerDataSource()));
        configuration.addMapper(Mapper.class);
        try (SqlSession session =
            new SqlSessionFactoryBuilder().build(configuration).openSession(connection)) {
          long balance = session.getMapper(Mapper.class).balance();
          pause.run();
          session.getMapper(Mapper.class).store(balance + amount);
          session.commit();
        }
      }
    }
  }

  @ParameterizedTest
  @EnumSource
  void pausedHolder_losesNoAcknowledgedUpdate(Store store, SuiteServers servers) throws Exception {
    AccountDatabase rows = new AccountDatabase(servers.primary(program), "account");
    long account = rows.openAccount(0);
    String address =
        store == Store.SQL
            ? rows.url() + "&createTables=true&timeout=30s&connectTimeout=30s"
            : servers.redis().uri() + "?longestTtl=0s";
    try (AgroalDataSource pool = Jta.pool(program, rows, /* xa= */ false)) {
      FencedDatabase database = FencedDatabase.of(pool);
      if (store == Store.REDIS) {
        database.createGuardTable();
      }
      for (Library library : Library.values()) {
        long before = rows.balance(account);
        FutureTask<Boolean> successor =
            new FutureTask<>(() -> {
              // The store forgets the holder, which is not notified.
              if (store == Store.SQL) {
                rows.jdbc.update("DELETE FROM holdfast_session");
              } else {
                try (var redis = servers.redis().raw()) {
                  redis.command("FLUSHALL");
                }
              }
              try (LockClient next = LockClient.connect(address)) {
                database.run(next.lock("a"), WAIT, it -> deposit(library, it, 1, () -> {}));
              }
              return true;
            });
        Runnable pause =
            () -> {
              new Thread(successor).start();
              assertThat(successor).succeedsWithin(WAIT);
            };
        try (LockClient locks = LockClient.connect(address)) {
          assertThatThrownBy(
                  () -> database.run(locks.lock("a"), WAIT, it -> deposit(library, it, 100, pause)))
              .as("%s", library)
              .isInstanceOf(RolledBackException.class);
        }
        assertThat(successor).succeedsWithin(WAIT);
        assertThat(rows.balance(account)).as("%s", library).isEqualTo(before + 1);
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"false,false", "false,true", "true,false", "true,true"})
  void callInAJtaTransaction_isRefused_andLeavesItToItsOwner(
      boolean xa, boolean hasWritten, SuiteServers servers) throws Exception {
    AccountDatabase rows = new AccountDatabase(servers.primary(program), "account");
    long account = rows.openAccount(0);
    try (AgroalDataSource pool = Jta.pool(program, rows, xa);
        LockClient locks = LockClient.connect("memory:")) {
      FencedDatabase database = FencedDatabase.of(pool);
      database.createGuardTable();
      Jta.MANAGER.begin();
      try {
        if (hasWritten) {
          new JdbcTemplate(pool).update(WRITE + "balance + 1");
        }
        assertThatThrownBy(
                () -> database.run(locks.lock("a"), it -> deposit(Library.JOOQ, it, 100, () -> {})))
            .isInstanceOf(IllegalStateException.class)
            .hasMessageContaining("JTA");
        new JdbcTemplate(pool).update(WRITE + "balance + 1");
        assertThat(rows.balance(account)).isZero();
      } finally {
        Jta.MANAGER.commit();
      }
      database.run(locks.lock("a"), it -> deposit(Library.JOOQ, it, 10, () -> {}));
      assertThat(rows.balance(account)).isEqualTo(hasWritten ? 12 : 11);
    }
  }
}
