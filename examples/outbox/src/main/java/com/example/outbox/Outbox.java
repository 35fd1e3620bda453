package com.example.outbox;

import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.ArrayList;
import java.util.List;

/** A table of messages that are waiting to be sent. All messages of a key are in one partition. */
public final class Outbox {

  public static final int PARTITIONS = 16;

  /** The ids of one key's messages increase, so a receiver can drop a repeated one. */
  public record Message(long id, String key, String text) {}

  /** Sends a message, for example to a broker. */
  @FunctionalInterface
  public interface Sender {
    void send(Message message) throws Exception;
  }

  private final Sender sender;

  public Outbox(Sender sender) {
    this.sender = sender;
  }

  public static void createTable(Connection connection) throws SQLException {
    try (Statement statement = connection.createStatement()) {
      statement.execute(
          "CREATE TABLE IF NOT EXISTS outbox (id bigserial, part int, message_key text NOT NULL,"
              + " body text NOT NULL, PRIMARY KEY (part, id))");
    }
  }

  /**
   * Adds a message in the caller's transaction. Transactions that add to one key must not overlap,
   * or they have no order. Updating the key's own row first, such as its order, ensures that.
   */
  public static void add(Connection connection, String key, String text) throws SQLException {
    String sql = "INSERT INTO outbox (part, message_key, body) VALUES (?, ?, ?)";
    try (PreparedStatement insert = connection.prepareStatement(sql)) {
      insert.setInt(1, Math.floorMod(key.hashCode(), PARTITIONS));
      insert.setString(2, key);
      insert.setString(3, text);
      insert.executeUpdate();
    }
  }

  /** Sends and deletes the oldest messages of a partition. Returns false if it has none. */
  public boolean sendNext(int partition, Connection connection) throws Exception {
    List<Message> batch = oldest(partition, connection);
    // Not a range of ids: a lower one may have been committed since the query.
    try (PreparedStatement delete =
        connection.prepareStatement("DELETE FROM outbox WHERE part = ? AND id = ?")) {
      for (Message message : batch) {
        sender.send(message);
        delete.setInt(1, partition);
        delete.setLong(2, message.id());
        delete.executeUpdate();
      }
    }
    return !batch.isEmpty();
  }

  private static List<Message> oldest(int partition, Connection connection) throws SQLException {
    String sql = "SELECT id, message_key, body FROM outbox WHERE part = ? ORDER BY id LIMIT 10";
    try (PreparedStatement query = connection.prepareStatement(sql)) {
      query.setInt(1, partition);
      List<Message> batch = new ArrayList<>();
      try (ResultSet rows = query.executeQuery()) {
        while (rows.next()) {
          batch.add(new Message(rows.getLong(1), rows.getString(2), rows.getString(3)));
        }
      }
      return batch;
    }
  }
}
