package dev.holdfast.verification.partitions;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.joining;
import static java.util.stream.Collectors.toMap;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.RawDatabase;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * The tables of an outbox, by which the tests judge. The cursor of each partition is in {@code
 * progress}. There are more messages than the relays can deliver in a test, so they never idle.
 */
record Outbox(RawDatabase database) {

  static final int PARTITIONS = 12;
  private static final int KEYS = 3 * PARTITIONS;
  private static final int MESSAGES = 3_000 * PARTITIONS;

  static Outbox create(RawDatabase database) {
    database.execute(
        "CREATE TABLE message (part INT, id INT, message_key INT, PRIMARY KEY (part, id))",
        "CREATE TABLE progress (part INT PRIMARY KEY, delivered INT)",
        "CREATE TABLE delivery (id SERIAL PRIMARY KEY, message INT, part INT, relay VARCHAR(20))",
        IntStream.range(0, PARTITIONS)
            .mapToObj(part -> "(" + part + ", -1)")
            .collect(joining(",", "INSERT INTO progress VALUES ", "")),
        IntStream.range(0, MESSAGES)
            .mapToObj(id -> "(" + id % KEYS % PARTITIONS + "," + id + "," + id % KEYS + ")")
            .collect(joining(",", "INSERT INTO message VALUES ", "")));
    return new Outbox(database);
  }

  void createGuardTable() throws SQLException {
    try (Connection connection = DriverManager.getConnection(database.url())) {
      JdbcGuard.create().createTable(connection);
    }
  }

  /** Waits until every partition has a new delivery, and these relays have equal shares. */
  void awaitSharedBy(Relay... relays) {
    awaitSharedBy(PARTITIONS, relays);
  }

  /** The same for relays that use only the first {@code count} partitions. */
  void awaitSharedBy(int count, Relay... relays) {
    long since = lastDelivery();
    Map<String, Long> equal =
        Stream.of(relays).collect(toMap(Relay::name, relay -> (long) count / relays.length));
    Polling.until(
        Relay.WAIT,
        () -> shares(since).equals(equal),
        () -> "the shares %s instead of %s: %s".formatted(equal, shares(since), List.of(relays)));
  }

  /** For each relay, the number of partitions whose latest delivery is its own. */
  private Map<String, Long> shares(long since) {
    return column(
            ("SELECT relay FROM delivery JOIN (SELECT max(id) AS id FROM delivery WHERE id > %d"
                    + " GROUP BY part) latest USING (id)")
                .formatted(since))
        .stream()
        .collect(groupingBy(relay -> relay, counting()));
  }

  long lastDelivery() {
    return Long.parseLong(database.query("SELECT coalesce(max(id), 0) FROM delivery"));
  }

  /** The relays that have delivered the message, in that order. */
  List<String> relaysOf(long message) {
    return column("SELECT relay FROM delivery WHERE message = " + message + " ORDER BY id");
  }

  /** The relays of the deliveries after this one. */
  List<String> relaysSince(long delivery) {
    return column("SELECT DISTINCT relay FROM delivery WHERE id > " + delivery);
  }

  /** Compares the deliveries with the messages up to each cursor. No relay may be running. */
  void assertDeliveredOnceAndInOrder() {
    assertThat(column("SELECT message FROM delivery GROUP BY message HAVING count(*) > 1"))
        .as("repeated messages")
        .isEmpty();
    List<String> passed =
        column(
            "SELECT id FROM message JOIN progress USING (part) WHERE id <= delivered"
                + " ORDER BY message_key, id");
    assertThat(
            column(
                "SELECT message FROM delivery d JOIN message m ON m.part = d.part"
                    + " AND m.id = d.message ORDER BY message_key, d.id"))
        .as("the deliveries of each key")
        .isNotEmpty()
        .isEqualTo(passed);
  }

  private List<String> column(String query) {
    try (Connection connection = DriverManager.getConnection(database.url());
        Statement statement = connection.createStatement();
        ResultSet rows = statement.executeQuery(query)) {
      List<String> values = new ArrayList<>();
      while (rows.next()) {
        values.add(rows.getString(1));
      }
      return values;
    } catch (SQLException e) {
      throw new IllegalStateException(e);
    }
  }
}
