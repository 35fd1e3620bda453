package dev.holdfast.jdbc.connection;

import static java.nio.charset.StandardCharsets.UTF_8;

import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Tables;
import java.security.SecureRandom;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Sends PostgreSQL notifications. Each client listens on one channel, named after its client id. A
 * session id starts with that id, so any client can derive a session's channel. A message only
 * names a row to read, so a lost or false one is harmless.
 */
public final class NotificationChannels {

  private NotificationChannels() {}

  /** Returns a random client id. */
  public static String newClientId() {
    byte[] random = new byte[12];
    new SecureRandom().nextBytes(random);
    return HexFormat.of().formatHex(random);
  }

  static String channelOf(String clientOrSessionId) {
    return "holdfast_" + clientOrSessionId.split("-", 2)[0];
  }

  /**
   * Notifies the clients of the given sessions that rows have changed. This is a separate
   * statement, because a notifying transaction holds a server-wide lock until it has committed.
   */
  public static void notify(Tables tables, Map<RowKey, Set<String>> sessionsByRow)
      throws SQLException {
    List<byte[]> channels = new ArrayList<>();
    List<byte[]> keys = new ArrayList<>();
    sessionsByRow.forEach((key, sessions) ->
        sessions.forEach(session -> {
          channels.add(channelOf(session).getBytes(UTF_8));
          keys.add(key.bytes());
        }));
    if (tables.dialect() == Dialect.POSTGRESQL && !channels.isEmpty()) {
      tables
          .sql()
          .queryString(
              "SELECT count(pg_notify(encode(c, 'escape'), encode(k, 'hex')))"
                  + " FROM unnest(?::bytea[], ?::bytea[]) AS message (c, k)",
              channels.toArray(byte[][]::new),
              keys.toArray(byte[][]::new));
    }
  }

  static Optional<RowKey> parse(String payload) {
    try {
      return RowKey.parse(HexFormat.of().parseHex(payload));
    } catch (IllegalArgumentException notOurs) {
      return Optional.empty();
    }
  }
}
