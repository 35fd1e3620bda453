package dev.holdfast.verification.partitions;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.Partition;
import dev.holdfast.guard.jdbc.FencedDatabase;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;

/**
 * An instance that delivers the messages of an {@link Outbox}. Its SQL has no protection of its
 * own: no row lock when it reads, no condition when it writes, and no unique key.
 *
 * <p>The main thread reads commands. After {@code hold read} or {@code hold write}, the next worker
 * that has done this waits inside its transaction for a {@code continue}.
 */
public final class RelayMain {

  private static final Duration IDLE_TIMEOUT = Duration.ofSeconds(2);
  private static final long SEND_MILLIS = 100;

  private final String name;
  private final boolean fenced;
  private final HikariDataSource pool = new HikariDataSource();
  private final FencedDatabase database = FencedDatabase.of(pool).withIdleTimeout(IDLE_TIMEOUT);
  private final Set<String> holds = ConcurrentHashMap.newKeySet();
  private final Semaphore continuations = new Semaphore(0);

  private RelayMain(String name, String url, boolean fenced) {
    this.name = name;
    this.fenced = fenced;
    pool.setJdbcUrl(url);
    pool.setMaximumPoolSize(Outbox.PARTITIONS);
    pool.setMinimumIdle(0);
    pool.setConnectionTimeout(2_000);
  }

  /** Takes its name, the store, the database, and whether to fence. */
  public static void main(String[] arguments) throws IOException {
    RelayMain relay = new RelayMain(arguments[0], arguments[2], Boolean.parseBoolean(arguments[3]));
    LockListener listener =
        new LockListener() {
          @Override
          public void onSessionLost(LossReason reason) {
            System.out.println("session lost");
          }
        };
    try (LockClient locks = LockClient.builder(arguments[1]).listener(listener).connect()) {
      relay.obey(locks);
    }
  }

  private void obey(LockClient locks) throws IOException {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      String[] words = line.split(" ", -1);
      switch (words[0]) {
        case "join" -> locks.partitions("outbox", Integer.parseInt(words[1])).start(this::work);
        case "hold" -> holds.add(words[1]);
        case "continue" -> continuations.release();
        default -> throw new IllegalArgumentException(line);
      }
    }
  }

  private void work(Partition partition) throws SQLException, InterruptedException {
    int index = partition.index();
    try {
      while (partition.isActive()) {
        if (fenced) {
          database.run(partition.lease(), connection -> deliverNext(index, connection));
        } else {
          try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(false);
            deliverNext(index, connection);
            connection.commit();
          }
        }
      }
    } finally {
      System.out.println("ended " + index);
    }
  }

  private void deliverNext(int index, Connection connection)
      throws SQLException, InterruptedException {
    try (Statement sql = connection.createStatement()) {
      long message;
      try (ResultSet next =
          sql.executeQuery(
              ("SELECT id FROM message WHERE part = %d AND id >"
                      + " (SELECT delivered FROM progress WHERE part = %d) ORDER BY id LIMIT 1")
                  .formatted(index, index))) {
        if (!next.next()) {
          return;
        }
        message = next.getLong(1);
      }
      Thread.sleep(SEND_MILLIS);
      holdIfAsked("read", index, message);
      sql.execute(
          "INSERT INTO delivery (message, part, relay) VALUES (%d, %d, '%s')"
              .formatted(message, index, name));
      sql.execute("UPDATE progress SET delivered = %d WHERE part = %d".formatted(message, index));
      holdIfAsked("write", index, message);
    }
  }

  private void holdIfAsked(String point, int index, long message) {
    if (holds.remove(point)) {
      System.out.println("holding " + index + " " + message);
      continuations.acquireUninterruptibly();
    }
  }
}
