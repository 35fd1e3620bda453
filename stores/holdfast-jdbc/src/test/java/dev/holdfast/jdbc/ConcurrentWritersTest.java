package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.RawSession.tryOnce;
import static org.assertj.core.api.Assertions.assertThat;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.state.Entry;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.table.RowWrite;
import dev.holdfast.jdbc.table.RowWriter.Condition;
import dev.holdfast.jdbc.table.RowWriter.Outcome;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.jdbc.table.Tables;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.tck.fixture.TestSession;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Random;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicIntegerArray;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** When several clients write the same version of a row, one wins and the others retry. */
class ConcurrentWritersTest {

  private static final List<String> ISOLATION_LEVELS =
      List.of("READ_COMMITTED", "REPEATABLE_READ", "SERIALIZABLE");

  @OnEachDatabase
  void writeOfAnOutdatedVersion_isRetried_atEachIsolationLevel(StoreFixture database)
      throws Exception {
    RawSession fast = database.session();
    for (String level : ISOLATION_LEVELS) {
      StatementInterceptor network = new StatementInterceptor(pool(database, level));
      RawSession slow = database.session(network.dataSource());
      // The first round inserts the row, and the second updates it.
      for (int round = 0; round < 2; round++) {
        HeldWrite write = network.holdNextWrite();
        CompletionStage<RequestAnswer> loser = slow.spi().request(tryOnce(level));
        write.awaitArrival();
        Request winner = fast.acquire(level);

        assertThat(write.deliver()).as(level).isZero();
        assertThat(TestSession.await(loser)).isEqualTo(new RequestAnswer.Refused());
        assertThat(database.row(level).entries())
            .extracting(Entry::id)
            .containsExactly(winner.id());
        fast.release(winner);
      }
    }
  }

  /** Above READ COMMITTED, PostgreSQL fails the waiting statement with SQLState 40001. */
  @OnEachDatabase
  void writeThatWaitsForTheWinnersCommit_isAConflict_atEachIsolationLevel(StoreFixture database)
      throws Exception {
    RawSession session = database.session();
    for (String level : ISOLATION_LEVELS) {
      session.release(session.acquire(level));
      Row before = database.row(level);
      Row after = Row.parse(before.key(), before.version() + 1, before.fence(), new byte[0]);
      List<RowWrite> write = List.of(new RowWrite(before, after));
      Condition always =
          new Condition(Long.MAX_VALUE, null, false, OptionalLong.empty(), database.serverNumber());
      Tables winner = database.beginTransaction();
      Connection connection = database.closeLater(pool(database, level).getConnection());
      Tables loser = new Tables(new Sql(connection), winner.dialect(), winner.names());
      assertThat(winner.writer().write(write, always)).containsExactly(Outcome.WRITTEN);

      List<Outcome> outcomes = new CopyOnWriteArrayList<>();
      Callable<Boolean> lose = () -> outcomes.addAll(loser.writer().write(write, always));
      Callable<Boolean> commit =
          () -> {
            Waits.await("the second writer")
                .until(() -> !outcomes.isEmpty() || isWaiting(database));
            winner.sql().connection().commit();
            return true;
          };
      StoreFixture.inParallel(List.of(lose, commit));

      assertThat(outcomes).as(level).singleElement().isIn(Outcome.CONFLICT, Outcome.BLOCKED);
    }
  }

  private static boolean isWaiting(StoreFixture database) {
    String waiters =
        database.isPostgres()
            ? "pg_locks WHERE NOT granted"
            : "information_schema.processlist WHERE info LIKE 'UPDATE%'";
    return !database
        .tables()
        .run(t -> t.sql().queryString("SELECT count(*) FROM " + waiters))
        .equals("0");
  }

  @OnEachDatabase
  void manyClientsOnManyNames_excludeEachOther_withoutAnException(StoreFixture database)
      throws Exception {
    contend(database, Stream.generate(database::client).limit(4).toList());
  }

  @OnEachDatabase
  @Tag("slow")
  void serializableConnections_excludeEachOther_withoutAnException(StoreFixture database)
      throws Exception {
    contend(
        database,
        Stream.generate(() -> database.connect(pool(database, "SERIALIZABLE"))).limit(4).toList());
  }

  /** Each client's threads share statements, of which other clients make some rows conflict. */
  private static void contend(StoreFixture database, List<LockClient> clients) throws Exception {
    int names = 24;
    AtomicIntegerArray holders = new AtomicIntegerArray(names);
    AtomicLongArray tokens = new AtomicLongArray(names);
    List<Callable<Integer>> threads = new ArrayList<>();
    for (int thread = 0; thread < 12 * clients.size(); thread++) {
      LockClient client = clients.get(thread % clients.size());
      Random random = new Random(thread);
      threads.add(() -> {
        int acquired = 0;
        for (int i = 0; i < 40; i++) {
          int name = random.nextInt(names);
          Duration wait = random.nextBoolean() ? Duration.ZERO : Duration.ofSeconds(60);
          Optional<Lease> attempt = client.lock("job-" + name).tryAcquire(wait);
          assertThat(attempt.isPresent() || wait.isZero()).isTrue();
          if (attempt.isPresent()) {
            try (Lease lease = attempt.get()) {
              assertThat(holders.incrementAndGet(name)).isOne();
              long token = lease.fencingToken();
              assertThat(tokens.getAndSet(name, token)).isLessThan(token);
              LockSupport.parkNanos(100_000);
              holders.decrementAndGet(name);
            }
            acquired++;
          }
        }
        return acquired;
      });
    }

    assertThat(StoreFixture.inParallel(threads)).allMatch(acquired -> acquired > 0);
    Waits.await("empty rows").until(() -> database.tables().usedRows().isEmpty());
  }

  /** On InnoDB, a statement reports only how many of its rows it wrote. */
  @OnEachDialect
  void groupedWrite_ofWhichSomeRowsConflict_completesEachCall(StoreFixture database)
      throws Exception {
    StatementInterceptor network = new StatementInterceptor(database.dataSource());
    RawSession session = database.session(network.dataSource());
    RawSession rival = database.session();
    for (String cached : List.of("free update", "taken update")) {
      session.release(session.acquire(cached));
    }
    rival.acquire("taken update");
    rival.acquire("taken insert");

    HeldWrite first = network.holdNextWrite();
    var _ = session.spi().request(tryOnce("first"));
    first.awaitArrival();
    Map<String, CompletionStage<RequestAnswer>> gathered = new HashMap<>();
    for (String name : List.of("free insert", "free update", "taken insert", "taken update")) {
      gathered.put(name, session.spi().request(tryOnce(name)));
    }
    first.deliver();

    for (String name : gathered.keySet()) {
      boolean free = name.startsWith("free");
      assertThat(TestSession.await(gathered.get(name)))
          .as(name)
          .isInstanceOf(free ? RequestAnswer.Granted.class : RequestAnswer.Refused.class);
      assertThat(database.row(name).entries())
          .extracting(Entry::session)
          .containsExactly(free ? session.id() : rival.id());
    }
  }

  /** Neither the update count nor the rows then show which of the two writes was applied. */
  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  @Tag("slow")
  void groupedWrite_whoseRowsChangeBeforeTheyAreReadBack_completesEachCall(DatabaseProgram program)
      throws Exception {
    try (StoreFixture database = new StoreFixture(program)) {
      StatementInterceptor network = new StatementInterceptor(database.dataSource());
      RawSession session = database.session(network.dataSource());
      RawSession rival = database.session();
      Request held = session.acquire("released");
      session.release(session.acquire("taken"));

      HeldWrite first = network.holdNextWrite();
      var _ = session.spi().request(tryOnce("first"));
      first.awaitArrival();
      CompletionStage<ReleaseAnswer> release = session.spi().release(held.resource(), held.id());
      CompletionStage<RequestAnswer> request = session.spi().request(tryOnce("taken"));
      HeldWrite group = network.holdNextWrite();
      first.deliver();
      group.awaitArrival();
      rival.acquire("taken");
      assertThat(group.deliverAndThen(() -> rival.acquire("released"))).isOne();

      assertThat(TestSession.await(release).outcome()).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
      assertThat(TestSession.await(request)).isEqualTo(new RequestAnswer.Refused());
      for (String name : List.of("released", "taken")) {
        assertThat(database.row(name).entries())
            .extracting(Entry::session)
            .containsExactly(rival.id());
      }
      assertThat(session.log().events()).isEmpty();
    }
  }

  private static DataSource pool(StoreFixture database, String isolationLevel) {
    HikariDataSource pool = database.closeLater(new HikariDataSource());
    pool.setJdbcUrl(database.server().jdbcUrl());
    // With fewer, Hikari adds none for a waiter while another connection is briefly idle.
    pool.setMinimumIdle(3);
    pool.setTransactionIsolation("TRANSACTION_" + isolationLevel);
    return pool;
  }
}
