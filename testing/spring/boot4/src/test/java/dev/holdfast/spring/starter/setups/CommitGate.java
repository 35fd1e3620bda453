package dev.holdfast.spring.starter.setups;

import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.nio.charset.StandardCharsets;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Pattern;
import org.springframework.jdbc.core.JdbcTemplate;

/** Pauses a holder inside the commit of its deposit, until the gate is closed as a resource. */
interface CommitGate extends AutoCloseable {

  boolean isReached();

  /** Lets the commit continue. */
  @Override
  void close();

  /**
   * Pauses on a PostgreSQL server, in a deferred trigger. That is after every statement of the
   * transaction, including those that were sent together with the commit.
   */
  final class InTrigger implements CommitGate {
    private final JdbcTemplate database;
    private final long id;

    /** Pauses the transaction that gives the account this balance. */
    InTrigger(JdbcTemplate database, String table, long id, long balance) {
      this.database = database;
      this.id = id;
      database.execute(
          """
          CREATE FUNCTION pause_%2$d() RETURNS trigger LANGUAGE plpgsql
          AS 'BEGIN PERFORM pg_advisory_xact_lock(%2$d); RETURN NULL; END';
          CREATE CONSTRAINT TRIGGER pause_%2$d AFTER UPDATE ON %1$s INITIALLY DEFERRED
          FOR EACH ROW WHEN (NEW.id = %2$d AND NEW.balance = %3$d) EXECUTE FUNCTION pause_%2$d();
          SELECT pg_advisory_lock(%2$d)
          """
              .formatted(table, id, balance));
    }

    @Override
    public boolean isReached() {
      return !database
          .queryForList("SELECT 1 FROM pg_locks WHERE NOT granted AND locktype = 'advisory'")
          .isEmpty();
    }

    @Override
    public void close() {
      database.execute("SELECT pg_advisory_unlock(" + id + ")");
    }
  }

  /** Holds back the COMMIT message, because MariaDB and MySQL have no deferred triggers. */
  final class InProxy implements CommitGate {
    private static final Pattern UPDATE = Pattern.compile("(?i)update\\W+account\\b");
    private static final Pattern COMMIT = Pattern.compile("(?i)\\bcommit\\b|set autocommit=1");

    private final CompletableFuture<Void> released = new CompletableFuture<>();
    private volatile Thread updatingConnection;
    private volatile boolean reached;

    InProxy(TcpProxy proxy) {
      proxy.observeChunks(this::observe);
    }

    private void observe(Direction direction, byte[] chunk) {
      if (direction != Direction.TO_SERVER) {
        return;
      }
      String text = new String(chunk, StandardCharsets.ISO_8859_1);
      if (UPDATE.matcher(text).find()) {
        updatingConnection = Thread.currentThread();
      }
      if (Thread.currentThread().equals(updatingConnection) && COMMIT.matcher(text).find()) {
        reached = true;
        released.join();
      }
    }

    @Override
    public boolean isReached() {
      return reached;
    }

    @Override
    public void close() {
      released.complete(null);
    }
  }
}
