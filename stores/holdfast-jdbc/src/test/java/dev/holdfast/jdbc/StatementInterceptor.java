package dev.holdfast.jdbc;

import static dev.holdfast.jdbc.Proxies.invoke;
import static dev.holdfast.jdbc.Proxies.proxy;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.jdbc.StatementInterceptor.HeldWrite;
import dev.holdfast.jdbc.table.Dialect;
import dev.holdfast.jdbc.table.Sql;
import dev.holdfast.tck.fixture.Waits;
import java.net.SocketTimeoutException;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.SQLException;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * A data source that delays or redirects single statements, as a network or a proxy does. Every
 * statement still runs on a real server. Thread-safe.
 */
final class StatementInterceptor {

  /** A write that has not reached the server. */
  static final class HeldWrite {
    private final boolean timesOut;
    private final CompletableFuture<PreparedStatement> arrived = new CompletableFuture<>();
    private final CompletableFuture<Integer> delivered = new CompletableFuture<>();

    private HeldWrite(boolean timesOut) {
      this.timesOut = timesOut;
    }

    PreparedStatement awaitArrival() throws Exception {
      return arrived.get(Waits.TIMEOUT.toSeconds(), SECONDS);
    }

    /** Runs the statement on its original connection, and returns the number of written rows. */
    int deliver() throws Exception {
      return deliverAndThen(() -> {});
    }

    /** Also runs an action after the statement, before the client has its response. */
    int deliverAndThen(Runnable action) throws Exception {
      PreparedStatement statement = awaitArrival();
      int count = statement.executeUpdate();
      action.run();
      if (timesOut) {
        statement.getConnection().close();
      }
      delivered.complete(count);
      return count;
    }

    /** Runs the statement, and reports a closed connection instead of its response. */
    int deliverAndDisconnect() throws Exception {
      int count = awaitArrival().executeUpdate();
      delivered.completeExceptionally(new SQLException("Connection reset", "08006"));
      return count;
    }
  }

  private static final Set<String> CLOSING = Set.of("close", "abort");

  private final DataSource target;
  private final AtomicReference<@Nullable HeldWrite> armed = new AtomicReference<>();
  private final List<Long> connectionIds = new CopyOnWriteArrayList<>();
  private final Queue<String> statements = new ConcurrentLinkedQueue<>();
  private volatile @Nullable Connection replica;
  private volatile UnaryOperator<String> rewriter = UnaryOperator.identity();

  StatementInterceptor(DataSource target) {
    this.target = target;
  }

  /** Blocks the client in its next write of a resource row, until the write is delivered. */
  HeldWrite holdNextWrite() {
    return arm(new HeldWrite(false));
  }

  /** Reports a timeout for the next write of a resource row, which can be delivered later. */
  HeldWrite timeOutNextWrite() {
    return arm(new HeldWrite(true));
  }

  private HeldWrite arm(HeldWrite write) {
    armed.set(write);
    return write;
  }

  /** Sends every SELECT to another server from now on; null ends that. */
  void sendReadsTo(@Nullable Connection other) {
    replica = other;
  }

  /** Edits later statements, so that the server answers as if its state were different. */
  void rewrite(UnaryOperator<String> edit) {
    rewriter = edit;
  }

  /** Runs the action once, on the client's thread, before the next statement with this text. */
  void beforeNext(String part, Runnable action) {
    AtomicBoolean pending = new AtomicBoolean(true);
    rewrite(text -> {
      if (text.contains(part) && pending.getAndSet(false)) {
        action.run();
      }
      return text;
    });
  }

  /** The server's ids of the connections so far. A client opens the one for lock calls first. */
  List<Long> connectionIds() {
    return List.copyOf(connectionIds);
  }

  /** The statements so far. */
  List<String> statements() {
    return List.copyOf(statements);
  }

  DataSource dataSource() {
    return proxy(
        DataSource.class,
        (self, method, arguments) -> {
          Object result = invoke(target, method, arguments);
          return result instanceof Connection connection ? intercept(connection) : result;
        });
  }

  /** Wraps a connection, so that an action runs before each of its rollbacks. */
  static Connection beforeRollback(Connection connection, Runnable action) {
    return proxy(
        Connection.class,
        (self, method, arguments) -> {
          if (method.getName().equals("rollback")) {
            action.run();
          }
          return invoke(connection, method, arguments);
        });
  }

  private Connection intercept(Connection connection) throws SQLException {
    String id =
        Dialect.of(connection) == Dialect.POSTGRESQL ? "pg_backend_pid()" : "CONNECTION_ID()";
    connectionIds.add(Long.parseLong(new Sql(connection).queryString("SELECT " + id)));
    // The server's end of a connection stays open while a statement is on its way.
    AtomicBoolean inFlight = new AtomicBoolean();
    return proxy(
        Connection.class,
        (self, method, arguments) -> {
          if (method.getName().equals("prepareStatement")) {
            return prepare(connection, rewriter.apply((String) arguments[0]), inFlight);
          }
          boolean ignored = inFlight.get() && CLOSING.contains(method.getName());
          return ignored ? null : invoke(connection, method, arguments);
        });
  }

  private PreparedStatement prepare(Connection connection, String text, AtomicBoolean inFlight)
      throws SQLException {
    statements.add(text);
    Connection reads = replica;
    if (reads != null && text.startsWith("SELECT")) {
      return reads.prepareStatement(text);
    }
    PreparedStatement statement = connection.prepareStatement(text);
    boolean writesResource = text.matches("(UPDATE|INSERT( IGNORE)? INTO) \\w+_resource .*");
    HeldWrite held = writesResource ? armed.getAndSet(null) : null;
    if (held == null) {
      return statement;
    }
    return proxy(
        PreparedStatement.class,
        (self, method, arguments) -> {
          if (!method.getName().equals("executeUpdate")) {
            boolean ignored = inFlight.get() && CLOSING.contains(method.getName());
            return ignored ? null : invoke(statement, method, arguments);
          }
          inFlight.set(held.timesOut);
          held.arrived.complete(statement);
          if (held.timesOut) {
            throw new SQLException(
                "I/O error", "08006", new SocketTimeoutException("Read timed out"));
          }
          try {
            return held.delivered.get(Waits.TIMEOUT.toSeconds(), SECONDS);
          } catch (ExecutionException failed) {
            throw Objects.requireNonNull(failed.getCause());
          }
        });
  }
}
