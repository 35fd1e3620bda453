package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.FencedTransaction;
import dev.holdfast.guard.fence.protocol.DatabaseAddress;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.store.support.Blocking;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.sql.SQLTransientException;
import java.time.Duration;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.SmartDataSource;
import org.springframework.jdbc.datasource.lookup.AbstractRoutingDataSource;

/**
 * What a transaction manager's data source leads to when no routing key is set, which is where a
 * replica's primary is looked for. Thread-safe.
 */
final class DefaultSource {

  /** Bounds the threads that wait for a database that is down. */
  private static final int MAX_BORROWERS = 256;

  private final DataSource source;
  private final Semaphore borrowers = new Semaphore(MAX_BORROWERS);

  /** Where the last connection from {@link #borrow} has led. Written by the borrowing threads. */
  private volatile @Nullable DatabaseAddress address;

  DefaultSource(DataSource source) {
    this.source = source;
  }

  /** The data source without Spring's wrappers and routers; null if a router has no default. */
  @Nullable DataSource target() {
    DataSource found = resolve(source);
    return found instanceof AbstractRoutingDataSource ? null : found;
  }

  /** Stops at a router without a default, whose lookup may still answer without a key. */
  private static @Nullable DataSource resolve(@Nullable DataSource source) {
    if (source instanceof DelegatingDataSource wrapper) {
      return resolve(wrapper.getTargetDataSource());
    }
    if (source instanceof AbstractRoutingDataSource routing
        && routing.getResolvedDefaultDataSource() != null) {
      return resolve(routing.getResolvedDefaultDataSource());
    }
    return source instanceof FencedDataSource fenced ? fenced.unfenced() : source;
  }

  /**
   * Returns null if there is no default. Borrows a connection only until that has worked once.
   *
   * @throws SQLException if the default cannot be reached
   */
  @Nullable DatabaseAddress address(Duration wait) throws SQLException {
    DataSource found = resolve(source);
    // A SmartDataSource may hand out a connection that the application is using.
    if (address == null && found != null && !(found instanceof SmartDataSource)) {
      try {
        borrow(wait).close();
      } catch (SQLException error) {
        // Any other error is taken for a router's refusal to choose without a key.
        if (error instanceof SQLTransientException
            || Stream.of("08", "53", "57").anyMatch(state -> SqlDialect.hasState(error, state))) {
          throw error;
        }
      }
    }
    return address;
  }

  /**
   * Borrows a connection on a new daemon thread, which has neither the caller's routing key nor its
   * transaction. The pool's timeout ends that thread at the latest.
   */
  Connection borrow(Duration wait) throws SQLException {
    if (!borrowers.tryAcquire()) {
      throw new SQLTimeoutException("Too many calls are waiting for a connection to the primary");
    }
    CompletableFuture<Connection> result = new CompletableFuture<>();
    Thread.ofPlatform()
        .name("holdfast-fencing-borrow")
        .daemon()
        .inheritInheritableThreadLocals(false)
        .start(() -> deliver(result));
    try {
      return Blocking.get(result, wait.toMillis(), TimeUnit.MILLISECONDS);
    } catch (ExecutionException | TimeoutException | InterruptedException failure) {
      if (failure instanceof InterruptedException) {
        Thread.currentThread().interrupt();
      }
      // From now on, the thread closes a connection that arrives.
      if (!result.cancel(false) && !result.isCompletedExceptionally()) {
        return Blocking.join(result);
      }
      throw failure.getCause() instanceof SQLException error
          ? error
          : new SQLException(
              "Cannot obtain a connection to the primary",
              failure instanceof ExecutionException ? null : "08001",
              failure);
    }
  }

  private void deliver(CompletableFuture<Connection> result) {
    try {
      Connection connection = Objects.requireNonNull(resolve(source)).getConnection();
      FencedTransaction.quietly(() -> address = DatabaseAddress.of(connection));
      if (!result.complete(connection)) {
        connection.close();
      }
    } catch (SQLException | RuntimeException failure) {
      result.completeExceptionally(failure);
    } finally {
      borrowers.release();
    }
  }
}
