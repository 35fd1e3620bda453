package dev.holdfast.spring.starter.fenced;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.fenced.Bank.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import java.io.IOException;
import java.io.StringReader;
import java.io.UncheckedIOException;
import java.sql.Connection;
import java.sql.DatabaseMetaData;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.FutureTask;
import java.util.concurrent.atomic.AtomicBoolean;
import javax.sql.DataSource;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.postgresql.PGConnection;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DataAccessResourceFailureException;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;
import org.springframework.jdbc.support.incrementer.MySQLMaxValueIncrementer;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.orm.jpa.vendor.HibernateJpaVendorAdapter;

/** Tests writes that neither the SQL's words nor the JDBC calls reveal, and the explanations. */
@Tag("slow")
@ExtendWith(OutputCaptureExtension.class)
class PositiveProofTest {

  private static final String WRITING_QUERY = "SELECT * FROM pay";

  /** Unlike the shared one, this server can store functions. */
  private static DatabaseServer mariadb;

  @BeforeAll
  static void start() {
    mariadb = DatabaseServer.startWithLogins(DatabaseProgram.MARIADB);
  }

  @AfterAll
  static void stop() {
    mariadb.close();
  }

  private static String withFunctions(Database database) {
    if (database != Database.MARIADB) {
      return database.create();
    }
    String name = "t" + UUID.randomUUID().toString().replace("-", "");
    return mariadb.jdbcUrl().replace("/holdfast?", "/" + name + "?");
  }

  /** Creates a view whose function adds 1 to every account. */
  private static void createWritingView(Database database, Bank bank) {
    String update = "UPDATE account SET balance = balance + 1";
    bank.externalJdbc.execute(
        database.isPostgresql()
            ? "CREATE FUNCTION paid() RETURNS int LANGUAGE sql AS '" + update + " RETURNING 1'"
            : "CREATE FUNCTION paid() RETURNS INT DETERMINISTIC BEGIN "
                + update
                + "; RETURN 1; END");
    bank.externalJdbc.execute("CREATE VIEW pay AS SELECT paid() AS done");
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, MEMORY",
    "POSTGRESQL, SQL",
    "MARIADB, MEMORY",
    "MARIADB, SQL",
    "MYSQL, MEMORY"
  })
  void viewThatWrites_isFenced(Database database, Store store) {
    try (Bank bank = new Bank.Setup(withFunctions(database), Access.JDBC).store(store).start()) {
      createWritingView(database, bank);
      String id = bank.openAccount();
      bank.calls.transactional(id, () -> bank.jdbc.queryForList(WRITING_QUERY));
      bank.calls.programmatic(id, () -> bank.jdbc.queryForList(WRITING_QUERY));
      Runnable stale =
          () -> {
            bank.jdbc.queryForList(WRITING_QUERY);
            bank.recordHigherToken(id);
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, stale))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isEqualTo(2);
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void queryThatWrites_isRefusedWithoutAGuardTable(Database database) {
    Bank.Setup setup =
        new Bank.Setup(withFunctions(database), Access.JDBC)
            .with("holdfast.jdbc.initialize-schema=never");
    try (Bank bank = setup.start()) {
      createWritingView(database, bank);
      String id = bank.openAccount();
      for (String sql : List.of(WRITING_QUERY, "SELECT paid()")) {
        Runnable query = () -> bank.jdbc.queryForList(sql);
        for (Runnable call :
            List.<Runnable>of(
                () -> bank.calls.transactional(id, query),
                () -> bank.calls.programmatic(id, query))) {
          assertThatThrownBy(call::run)
              .isInstanceOf(LockedDeclarationException.class)
              .hasMessageContaining("holdfast_guard is missing");
        }
      }
      bank.calls.programmatic(id, () -> assertThat(bank.balance(id)).isZero());
      bank.add(id, 10);
      assertThat(bank.committedBalance(id)).isEqualTo(10);
      bank.assertNothingLeaks();
    }
  }

  @Test
  void autoCommitWritesPastTheStatementProxy_areFenced() {
    try (Bank bank = new Bank.Setup(Database.POSTGRESQL.create(), Access.JDBC).start()) {
      for (boolean stale : List.of(false, true)) {
        for (String way : List.of("copy", "result set", "metadata")) {
          String id = way + stale;
          Runnable takeOver = stale ? () -> bank.recordHigherToken(id) : () -> {};
          ConnectionCallback<Boolean> insert = connection -> insert(connection, way, id, takeOver);
          Runnable call = () -> bank.calls.programmatic(id, () -> bank.jdbc.execute(insert));
          if (stale) {
            assertThatThrownBy(call::run).as(way).isInstanceOf(FencedRollbackException.class);
          } else {
            call.run();
          }
          bank.assertNothingLeaks();
        }
      }
      assertThat(bank.externalJdbc.queryForList("SELECT id FROM account", String.class))
          .containsExactlyInAnyOrder("copyfalse", "result setfalse", "metadatafalse");
    }
  }

  private static boolean insert(Connection connection, String way, String id, Runnable before)
      throws SQLException {
    String sql = "INSERT INTO account VALUES ('" + id + "', 1)";
    if (way.equals("copy")) {
      PGConnection driver = connection.unwrap(PGConnection.class);
      assertThat(connection.getAutoCommit()).isTrue();
      before.run();
      try {
        return driver.getCopyAPI().copyIn("COPY account FROM STDIN", new StringReader(id + "\t1"))
            > 0;
      } catch (IOException e) {
        throw new UncheckedIOException(e);
      }
    }
    Connection found =
        way.equals("metadata") ? connection.getMetaData().getConnection() : connection;
    try (Statement statement = found.createStatement();
        ResultSet rows = statement.executeQuery("SELECT 1")) {
      before.run();
      return rows.getStatement().execute(sql);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void queryOutsideATransaction_stillStreams(Database database) {
    try (Bank bank = new Bank.Setup(database.create(), Access.JDBC).start()) {
      List<String> ids = List.of(bank.openAccount(), bank.openAccount(), bank.openAccount());
      JdbcTemplate streaming = new JdbcTemplate(bank.jdbc.getDataSource());
      streaming.setFetchSize(database == Database.MYSQL ? Integer.MIN_VALUE : 1);
      bank.calls.programmatic(
          "all",
          () ->
              assertThat(
                      streaming.query(
                          "SELECT id FROM account",
                          (row, index) -> {
                            assertThat(row.getStatement().getFetchSize()).isNotZero();
                            return row.getString(1);
                          }))
                  .hasSameElementsAs(ids));
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "POSTGRESQL, ''",
    "MARIADB, ''",
    "MARIADB, &sessionVariables=idle_transaction_timeout=600",
    "MARIADB, &sessionVariables=idle_write_transaction_timeout=600",
    "MYSQL, ''"
  })
  @CiCases({"POSTGRESQL, ''", "MARIADB, ''"})
  void healthyCallThatIsIdleTooLong_isEnded_andLearnsOfTheSetting(
      Database database, String option) {
    Bank.Setup setup =
        new Bank.Setup(database.create() + option, Access.JDBC)
            .with("holdfast.fencing.idle-timeout=1s", "logging.level.root=off");
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      Runnable slow =
          () -> {
            bank.deposit(id, 1);
            // This waits for the row lock, which the database releases with the session.
            bank.externalJdbc.update("UPDATE account SET balance = balance + 10 WHERE id = ?", id);
            await().pollDelay(Duration.ofMillis(50)).until(() -> true);
          };
      for (Runnable work :
          List.<Runnable>of(
              slow,
              () -> {
                slow.run();
                bank.balance(id);
              })) {
        assertThatThrownBy(() -> bank.calls.transactional(id, work))
            .isInstanceOf(DataAccessResourceFailureException.class)
            .hasMessageContainingAll("idle for more than 1s", "holdfast.fencing.idle-timeout");
      }
      assertThat(bank.committedBalance(id)).isEqualTo(20);
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"conservative", "always", "always&cleanupSavepoints=true"})
  void driverWithAutosave_isFencedAboveReadCommitted(String autosave) {
    Bank.Setup setup =
        new Bank.Setup(Database.POSTGRESQL.create() + "&autosave=" + autosave, Access.JDBC)
            .with("spring.datasource.hikari.transaction-isolation=TRANSACTION_REPEATABLE_READ");
    try (Bank bank = setup.start()) {
      String id = bank.openAccount();
      for (int i = 0; i < 3; i++) {
        bank.calls.transactional(id, () -> bank.deposit(id, 1));
        bank.calls.programmatic(id, () -> bank.add(id, 10));
      }
      bank.recordHigherToken(id);
      assertThatThrownBy(() -> bank.calls.programmatic(id, () -> bank.add(id, 100)))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isEqualTo(33);
    }
  }

  @Test
  void schemaSwitch_canWriteAfterAnUnguardedRead_butNotWithAnOutdatedSnapshot() {
    for (String mode : List.of("never", "always")) {
      try (Bank tenant = new Bank.Setup(Database.MARIADB.create(), Access.JDBC).start();
          Bank bank =
              new Bank.Setup(Database.MARIADB.create(), Access.JDBC)
                  .with("holdfast.jdbc.initialize-schema=" + mode)
                  .start()) {
        String id = tenant.openAccount();
        String home = bank.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
        String other = tenant.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
        ConnectionCallback<Boolean> earlierHolder =
            connection -> {
              connection.setAutoCommit(false);
              JdbcGuard.create().check(connection, id, 1);
              try (Statement update = connection.createStatement()) {
                update.execute("UPDATE account SET balance = 10");
              }
              connection.commit();
              return true;
            };
        Runnable work =
            () -> {
              bank.jdbc.queryForList("SELECT * FROM account");
              tenant.externalJdbc.execute(earlierHolder);
              bank.jdbc.execute("USE " + other);
              bank.deposit(id, 1);
              bank.jdbc.execute("USE " + home);
            };
        if (mode.equals("never")) {
          bank.calls.transactional(id, work);
          assertThat(tenant.committedBalance(id)).isEqualTo(11);
        } else {
          assertThatThrownBy(() -> bank.calls.transactional(id, work))
              .isInstanceOf(LockNotAcquiredException.class)
              .hasMessageContaining("snapshot");
          assertThat(tenant.committedBalance(id)).isEqualTo(10);
        }
      }
    }
  }

  @ParameterizedTest
  @CsvSource({"MARIADB, false", "MARIADB, true", "MYSQL, false"})
  void deadlockAfterASchemaSwitch_voidsTheEarlierCheck(Database database, boolean streams) {
    try (Bank tenant =
            new Bank.Setup(withFunctions(database), Access.JDBC)
                .with("holdfast.jdbc.initialize-schema=never")
                .start();
        Bank bank = new Bank.Setup(withFunctions(database), Access.JDBC).start()) {
      createWritingView(database, tenant);
      tenant.externalJdbc.update("INSERT INTO account VALUES ('a', 0), ('b', 0)");
      String home = bank.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      String other = tenant.externalJdbc.queryForObject("SELECT DATABASE()", String.class);
      String id = bank.openAccount();
      Runnable work =
          () -> {
            bank.balance(id);
            bank.jdbc.execute("USE " + other);
            try {
              loseDeadlock(bank, tenant, streams);
              // The rollback has released the guard row.
              bank.recordHigherToken(id);
              bank.jdbc.queryForList("SELECT paid()");
            } finally {
              bank.jdbc.execute("USE " + home);
            }
          };
      Throwable failure = catchThrowable(() -> bank.calls.transactional(id, work));
      assertThat(tenant.committedBalance("a")).isZero();
      assertThat(failure)
          .isInstanceOf(LockNotAcquiredException.class)
          .hasMessageContaining("deadlock");
      bank.assertNothingLeaks();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void deadlockWithoutAGuardTable_doesNotLetAQueryWrite(Database database) {
    try (Bank bank =
        new Bank.Setup(withFunctions(database), Access.JDBC)
            .with("holdfast.jdbc.initialize-schema=never")
            .start()) {
      createWritingView(database, bank);
      bank.externalJdbc.update("INSERT INTO account VALUES ('a', 0), ('b', 0)");
      AtomicBoolean lostDeadlock = new AtomicBoolean();
      Runnable work =
          () -> {
            loseDeadlock(bank, bank, false);
            lostDeadlock.set(true);
            bank.jdbc.queryForList("SELECT paid()");
          };
      // The server stays read-only after the deadlock's rollback.
      assertThatThrownBy(() -> bank.calls.transactional("a", work))
          .hasMessageContaining("SELECT paid()")
          .rootCause()
          .isInstanceOfSatisfying(
              SQLException.class, error -> assertThat(error.getSQLState()).isEqualTo("25006"));
      assertThat(lostDeadlock).isTrue();
      assertThat(bank.committedBalance("a")).isZero();
      bank.assertNothingLeaks();
    }
  }

  /** Makes the open transaction the victim of a deadlock over the accounts a and b. */
  private static void loseDeadlock(Bank bank, Bank tenant, boolean streams) {
    tenant.externalJdbc.execute("CREATE TABLE ballast (id INT)");
    bank.jdbc.queryForList("SELECT id FROM account WHERE id = 'a' LOCK IN SHARE MODE");
    JdbcTemplate victim = new JdbcTemplate(bank.jdbc.getDataSource());
    victim.setFetchSize(streams ? 1 : 0);
    ConnectionCallback<Boolean> rival =
        connection -> {
          connection.setAutoCommit(false);
          try (Statement statement = connection.createStatement()) {
            // InnoDB rolls back the transaction that has written less.
            statement.execute("INSERT INTO ballast VALUES (0)" + ", (0)".repeat(100));
            statement.execute("UPDATE account SET balance = 5 WHERE id = 'b'");
            FutureTask<Boolean> blocked =
                new FutureTask<>(
                    () -> statement.execute("UPDATE account SET balance = 5 WHERE id = 'a'"));
            new Thread(blocked).start();
            // A stream returns a before it fails at b.
            assertThatThrownBy(() ->
                    victim.queryForList("SELECT * FROM account ORDER BY id LOCK IN SHARE MODE"))
                .hasMessageContaining("Deadlock");
            assertThat(blocked).succeedsWithin(Duration.ofSeconds(30));
          }
          connection.rollback();
          return true;
        };
    tenant.externalJdbc.execute(rival);
  }

  /** H2 stands in for a product that Holdfast does not know. */
  @Test
  void unsupportedDatabase_canBeRead_andRefusesACallersWrite() {
    try (Bank bank =
        new Bank.Setup(Database.H2.create(), Access.JDBC)
            .wrapped(pool -> (DataSource) renamed(pool, DataSource.class))
            .start()) {
      String id = bank.openAccount();
      bank.calls.programmatic(id, () -> assertThat(bank.balance(id)).isZero());
      bank.calls.transactional(id, () -> assertThat(bank.balance(id)).isZero());
      JoiningCalls joining = bank.context.getBean(JoiningCalls.class);
      Runnable caller =
          () -> {
            bank.add(id, 1);
            joining.fenced(id, () -> bank.balance(id));
          };
      assertThatThrownBy(() -> bank.transaction(caller))
          .isInstanceOf(LockedDeclarationException.class)
          .hasMessageContaining("writes to Other");
      assertThat(bank.committedBalance(id)).isZero();
      bank.assertNothingLeaks();
    }
  }

  private static Object renamed(Object target, Class<?> type) {
    MethodInterceptor rename =
        call -> {
          Class<?> returned = call.getMethod().getReturnType();
          if (call.getMethod().getName().equals("getDatabaseProductName")) {
            return "Other";
          }
          return returned == Connection.class || returned == DatabaseMetaData.class
              ? renamed(call.proceed(), returned)
              : call.proceed();
        };
    ProxyFactory factory = new ProxyFactory(type, rename);
    factory.setTarget(target);
    return factory.getProxy();
  }

  @Test
  void commitOfATableIdGenerator_doesNotMakeARollbackPartial() {
    try (Bank bank = new Bank.Setup(Database.MARIADB.create(), Access.JDBC).start()) {
      bank.externalJdbc.execute("CREATE TABLE ids AS SELECT 0 AS last");
      var ids = new MySQLMaxValueIncrementer(bank.jdbc.getDataSource(), "ids", "last");
      String id = bank.openAccount();
      Runnable work =
          () -> {
            bank.deposit(id, ids.nextIntValue());
            bank.recordHigherToken(id);
          };
      assertThatThrownBy(() -> bank.calls.transactional(id, work))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
      assertThat(bank.externalJdbc.queryForObject("SELECT last FROM ids", Integer.class)).isOne();
    }
  }

  @Entity(name = "receipt")
  static class Receipt {
    @Id
    @GeneratedValue(strategy = GenerationType.TABLE)
    Long id;
  }

  @Test
  void commitOfHibernatesTableGenerator_doesNotMakeARollbackPartial() {
    try (Bank bank = new Bank.Setup(Database.POSTGRESQL.create(), Access.JDBC).start()) {
      var builder = new LocalContainerEntityManagerFactoryBean();
      builder.setDataSource(bank.jdbc.getDataSource());
      builder.setJpaVendorAdapter(new HibernateJpaVendorAdapter());
      builder.setManagedTypes(PersistenceManagedTypes.of(Receipt.class.getName()));
      builder.getJpaPropertyMap().put("hibernate.hbm2ddl.auto", "create-only");
      builder.afterPropertiesSet();
      try (EntityManagerFactory factory = builder.getObject();
          EntityManager entities = factory.createEntityManager()) {
        Receipt receipt = new Receipt();
        Runnable work =
            () -> {
              entities.getTransaction().begin();
              entities.persist(receipt);
              bank.recordHigherToken("a");
              entities.getTransaction().commit();
            };
        assertThatThrownBy(() -> bank.calls.programmatic("a", work))
            .isInstanceOf(FencedRollbackException.class);
        assertThat(receipt.id).isNotNull();
      }
      assertThat(bank.externalJdbc.queryForList("SELECT id FROM receipt")).isEmpty();
    }
  }

  @Test
  void serverThatBecomesReadOnly_isNotWrittenByAPrivilegedUser() {
    try (Bank bank =
        new Bank.Setup(Database.MARIADB.create(), Access.JDBC)
            .with("holdfast.fencing.max-wait=100ms")
            .start()) {
      String id = bank.openAccount();
      bank.calls.transactional(id, () -> bank.deposit(id, 1));
      long token = bank.currentToken(id);
      bank.externalJdbc.execute("SET GLOBAL read_only = ON");
      try {
        assertThatThrownBy(() -> bank.calls.transactional(id, () -> bank.balance(id)))
            .isInstanceOf(LockedDeclarationException.class)
            .hasMessageContaining("cannot write the guard table");
      } finally {
        bank.externalJdbc.execute("SET GLOBAL read_only = OFF");
      }
      assertThat(bank.currentToken(id)).isEqualTo(token);
    }
  }

  @Test
  void templateOnADataSourceThatIsNoBean_isNamedAndFenced(CapturedOutput output) {
    String url = Database.POSTGRESQL.create();
    JdbcTemplate template = Database.jdbc(url);
    try (Bank bank = new Bank.Setup(url, Access.JDBC).beans(template).start()) {
      assertThat(output).contains("DriverManagerDataSource has no fencing proxy");
      String id = bank.openAccount();
      bank.recordHigherToken(id);
      assertThatThrownBy(() ->
              bank.calls.programmatic(id, () -> template.update("UPDATE account SET balance = 5")))
          .isInstanceOf(FencedRollbackException.class);
      assertThat(bank.committedBalance(id)).isZero();
    }
  }

  @Test
  void startup_probesEveryDataSource_andToleratesOneThatIsDown(CapturedOutput output) {
    String second = Database.MARIADB.create();
    String name = second.replaceAll(".*/(\\w+)\\?.*", "$1");
    DataSource down =
        new DriverManagerDataSource() {
          @Override
          public Connection getConnection() throws SQLException {
            throw new SQLException("refused", "08001");
          }
        };
    Bank.Setup setup =
        new Bank.Setup(Database.H2.create(), Access.JDBC)
            .with("holdfast.jdbc.initialize-schema=never")
            .beans(
                new DataSourceTransactionManager(new DriverManagerDataSource(second)),
                new JdbcTemplate(down));
    try (Bank _ = setup.start()) {
      await().until(() -> output.getAll().contains("is missing in database '" + name + "'"));
    }
  }
}
