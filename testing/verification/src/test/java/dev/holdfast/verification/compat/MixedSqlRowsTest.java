package dev.holdfast.verification.compat;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.DAYS;
import static java.util.concurrent.TimeUnit.MINUTES;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spi.Token;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.SharedServers;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Future;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.Parameter;
import org.junit.jupiter.params.ParameterizedClass;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/**
 * One version writes a token floor or a release mark into the SQL tables, and another obeys it. The
 * tests read the rows as {@code docs/protocol/sql.md} specifies them, without either version's
 * code.
 */
@Tag("slow")
@ParameterizedClass(name = "{0}: written by {1}, read by {2}")
@MethodSource("pairs")
class MixedSqlRowsTest implements UsesReleases {

  private record Row(long version, String state) {}

  private static final Duration WAIT = Duration.ofSeconds(30);
  private static final SharedServers SERVERS = new SharedServers(DatabaseServer::start);

  @Parameter(0)
  DatabaseProgram program;

  @Parameter(1)
  Version writing;

  @Parameter(2)
  Version reading;

  private JdbcTemplate sql;
  private LockClient writer;
  private LockClient reader;

  static Stream<Arguments> pairs() {
    return Version.pairsOn(List.of(DatabaseProgram.POSTGRESQL, DatabaseProgram.MARIADB));
  }

  @AfterAll
  static void stop() {
    SERVERS.close();
  }

  @BeforeEach
  void connect() throws Exception {
    String url = SERVERS.get(program).jdbcUrl();
    sql = new JdbcTemplate(new DriverManagerDataSource(url));
    sql.execute("DROP TABLE IF EXISTS holdfast_resource, holdfast_session");
    // With this TTL, no expiry frees a lock.
    String uri = url + "&createTables=true&ttl=10m&timeout=30s&connectTimeout=1m";
    writer = writing.connect(uri);
    reader = reading.connect(uri);
  }

  @AfterEach
  void disconnect() {
    writer.close();
    reader.close();
  }

  @Test
  void floor_bindsCachedRows_newNames_andHandoffs() throws Exception {
    // Each case has its own raise, because a client remembers the floor that it has seen.
    reader.lock("job").acquire(WAIT).close();
    long floor = raiseByADay();
    Lease held = reader.lock("job").acquire(WAIT);
    assertSoleHolderAbove(floor, held);

    floor = raiseByADay();
    assertSoleHolderAbove(floor, reader.lock("unused").acquire(WAIT));

    Future<Lease> waiting = enqueue(writer);
    floor = raiseByADay();
    // The client that releases writes its successor's grant.
    held.close();
    assertSoleHolderAbove(floor, waiting.get(WAIT.toSeconds(), SECONDS));
  }

  @Test
  void floor_survivesALowerRaise_andASweep() throws Exception {
    long floor = raiseByADay();
    assertThat(Token.sequence(reader.highestToken())).isEqualTo(floor);

    reader.raiseTokens(Token.of(floor - 1, 0));
    sql.update("INSERT INTO holdfast_session VALUES ('expired', 1)");
    reader.lock("opens-a-session").acquire(WAIT).close();
    await()
        .atMost(WAIT)
        .until(
            () -> sql.queryForList("SELECT 1 FROM holdfast_session WHERE expires = 1").isEmpty());

    assertThat(storedFloor()).isEqualTo(floor);
  }

  @Test
  void releaseMark_freesTheLockForANewRequest() throws Exception {
    Lease held = writer.lock("job").acquire(WAIT);
    assertThat(reader.lock("job").tryLock()).isFalse();

    releaseWithOnlyAMark(held);

    assertThat(entries("job")).singleElement().asString().contains(" released=1");
    assertThat(reader.lock("job").isLocked()).isFalse();
    assertSoleHolderAbove(
        Token.sequence(held.fencingToken()), reader.lock("job").acquire(Duration.ZERO));
  }

  @Test
  void releaseMark_makesTheWaiterGrantItself() throws Exception {
    Lease held = writer.lock("job").acquire(WAIT);
    Future<Lease> waiting = enqueue(reader);

    releaseWithOnlyAMark(held);

    assertSoleHolderAbove(
        Token.sequence(held.fencingToken()), waiting.get(WAIT.toSeconds(), SECONDS));
  }

  /** Leaves the tables as if the writer had stalled just after marking its release. */
  private void releaseWithOnlyAMark(Lease held) {
    long now = row("job").version();
    String turns = RivalTurns.from(now);
    editState(state -> state + turns);
    String entry = entries("job").get(0);

    held.close();

    assertThat(entries("job")).first().isEqualTo(entry + " released=1");
    // A running writer could remove the entry itself, and without its session the mark would not
    // matter.
    writer.close();
    sql.update(
        "INSERT INTO holdfast_session VALUES (?, ?)",
        field(entry, "session").getBytes(UTF_8),
        now + MINUTES.toMicros(10));
    editState(state -> state.replace(turns, ""));
  }

  /** A compare-and-set, because a waiter may be reserving a turn of its own. */
  private void editState(UnaryOperator<String> edit) {
    String update =
        "UPDATE holdfast_resource SET version = version + 1, state = ?"
            + " WHERE name = 'Ljob' AND version = ?";
    Row row;
    do {
      row = row("job");
    } while (sql.update(update, edit.apply(row.state()).getBytes(UTF_8), row.version()) == 0);
  }

  private Future<Lease> enqueue(LockClient client) {
    Future<Lease> waiting = client.lock("job").acquireAsync();
    await().atMost(WAIT).until(() -> entries("job").size() == 2);
    return waiting;
  }

  /** Returns the new floor, as a sequence. */
  private long raiseByADay() {
    long floor = Token.sequence(writer.highestToken()) + DAYS.toMicros(1);
    writer.raiseTokens(Token.of(floor, 0));
    assertThat(storedFloor()).isEqualTo(floor);
    return floor;
  }

  private long storedFloor() {
    return sql.queryForObject("SELECT expires FROM holdfast_session WHERE id = 'floor'", Long.class)
        - MINUTES.toMicros(10);
  }

  private void assertSoleHolderAbove(long sequence, Lease lease) {
    List<String> entries = entries(lease.name());
    assertThat(entries).singleElement().asString().doesNotContain("released=");
    assertThat(Long.parseLong(field(entries.get(0), "seq")))
        .isGreaterThan(sequence)
        .isEqualTo(Token.sequence(lease.fencingToken()))
        .isLessThanOrEqualTo(row(lease.name()).version());
  }

  private List<String> entries(String lock) {
    return row(lock).state().lines().filter(line -> line.startsWith("id=")).toList();
  }

  private Row row(String lock) {
    return sql.queryForObject(
        "SELECT version, state FROM holdfast_resource WHERE name = 'L" + lock + "'",
        (result, index) -> new Row(result.getLong(1), new String(result.getBytes(2), UTF_8)));
  }

  private static String field(String entry, String name) {
    return entry.replaceFirst(".* " + name + "=(\\S+).*", "$1");
  }
}
