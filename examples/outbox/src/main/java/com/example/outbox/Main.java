package com.example.outbox;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.LockClient;
import dev.holdfast.Partitions;
import dev.holdfast.guard.jdbc.FencedDatabase;
import java.sql.Connection;
import java.util.List;
import java.util.UUID;

/** One instance: adds an order's messages every second, and prints those of its partitions. */
public final class Main {

  private Main() {}

  /** The argument is the JDBC URL of a PostgreSQL database, which also keeps the locks. */
  public static void main(String[] arguments) throws Exception {
    if (arguments.length != 1) {
      System.err.println("Usage: Main jdbc:postgresql://HOST/DATABASE?user=USER");
      System.exit(64);
    }
    String url = arguments[0];
    String store = url + (url.contains("?") ? "&" : "?") + "createTables=true";
    try (HikariDataSource pool = new HikariDataSource();
        LockClient locks = LockClient.connect(store)) {
      pool.setJdbcUrl(url);
      FencedDatabase.of(pool).run(locks.lock("outbox-schema"), Outbox::createTable);

      Outbox outbox = new Outbox(message -> System.out.println("sent " + message));
      // At Ctrl-C, the client's shutdown hook stops the workers and hands their partitions over.
      try (Partitions member = new OutboxRelay(locks, pool, outbox).start()) {
        while (true) {
          try (Connection connection = pool.getConnection()) {
            String order = "order-" + UUID.randomUUID();
            for (String event : List.of("placed", "paid", "shipped")) {
              Outbox.add(connection, order, event);
            }
          }
          System.out.println("partitions " + member.status().owned());
          Thread.sleep(1000);
        }
      }
    }
  }
}
