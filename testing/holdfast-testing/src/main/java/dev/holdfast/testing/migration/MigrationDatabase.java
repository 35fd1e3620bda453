package dev.holdfast.testing.migration;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * A PostgreSQL server for tests that migrate from another lock library to Holdfast. It holds the
 * tables of both libraries. Confined to the test's thread.
 *
 * @param <C> Holdfast's client type; a type parameter because this module does not depend on
 *     Holdfast
 */
public class MigrationDatabase<C> implements AutoCloseable {

  private final DatabaseServer server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
  private final List<C> clients = new ArrayList<>();
  private final String oldTable;
  private final Function<String, C> connect;
  private final Consumer<C> close;

  /** Starts the server. The subclass creates the old library's table. */
  protected MigrationDatabase(String oldTable, Function<String, C> connect, Consumer<C> close) {
    this.oldTable = oldTable;
    this.connect = connect;
    this.close = close;
  }

  /** The URL for plain JDBC connections. */
  public final String jdbcUrl() {
    return server.jdbcUrl();
  }

  /** Holdfast's address, with timeouts that a busy machine does not exceed. */
  public final String uri() {
    return jdbcUrl() + "&createTables=true&timeout=30s&connectTimeout=1m";
  }

  /** Connects a client, which stays open until {@link #closeClients}. */
  public final C connect() {
    C client = connect.apply(uri());
    clients.add(client);
    return client;
  }

  /** Runs an action during which the old library's statements fail. */
  public final void withoutOldTable(Runnable action) {
    server.raw().execute("ALTER TABLE " + oldTable + " RENAME TO hidden");
    try {
      action.run();
    } finally {
      server.raw().execute("ALTER TABLE hidden RENAME TO " + oldTable);
    }
  }

  /** Closes the clients that have been connected so far. */
  public final void closeClients() {
    clients.forEach(close);
    clients.clear();
  }

  @Override
  public void close() {
    closeClients();
    server.close();
  }
}
