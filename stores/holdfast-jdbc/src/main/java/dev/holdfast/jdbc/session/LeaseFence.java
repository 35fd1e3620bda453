package dev.holdfast.jdbc.session;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.MILLISECONDS;

import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.LossReason;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.jdbc.state.FenceColumn;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.StoreLease.OwnRequest;
import dev.holdfast.sql.LockRow;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.store.codec.KeyValueCodec;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.LeaseTimes;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;

/**
 * Checks, on the application's connection, that a lock's row still shows a lease's grant.
 *
 * <p>A row shows the grant if it contains the lease's request and sequence number, and no
 * conflicting grant has changed its {@link FenceColumn}. Request ids are unique, so this also
 * proves that the connection leads to the lock's database or to a replica that has caught up. The
 * session table is never read: at SERIALIZABLE, InnoDB would lock the session's row and block its
 * renewal.
 *
 * <p>Immutable. Methods block on the caller's thread.
 */
public final class LeaseFence implements LockRow {

  private final Lease lease;
  private final OwnRequest request;
  private final JdbcSession session;
  private final boolean exclusive;
  private final byte[] key;

  private LeaseFence(Lease lease, boolean exclusive, OwnRequest request, JdbcSession session) {
    this.exclusive = exclusive;
    this.lease = lease;
    this.request = request;
    this.session = session;
    this.key = RowKey.of(request.resource()).bytes();
  }

  /**
   * Returns the fence of a single lock's lease; empty if it is not a lock of the SQL store. Also
   * disables the lease's local handoff, which would not wait for a locked row.
   *
   * @param exclusive whether the lease must be exclusive; if false, a read lease is valid too
   * @throws LockLostException if the lease has ended
   */
  public static Optional<LeaseFence> of(Lease lease, boolean exclusive) {
    Optional<OwnRequest> request =
        lease instanceof StoreLease storeLease ? storeLease.ownRequest() : Optional.empty();
    lease.requireRemaining(Duration.ZERO);
    return request
        .filter(it -> it.session() instanceof JdbcSession && RowKey.of(it.resource()).isLock())
        .map(it -> new LeaseFence(lease, exclusive, it, (JdbcSession) it.session()));
  }

  public Lease lease() {
    return lease;
  }

  /** Keeps the lease's holder from waiting for a release that its checked transaction blocks. */
  public void onChecked(long transactionId) {
    ((StoreLease) lease)
        .releaseInBackgroundWhen(session.checkedTransactions().add(request.id(), transactionId));
  }

  /** Logs a misuse; {@code %s} stands for the lock's name. */
  public void warnOnce(String template) {
    session.warnOnce(template, lease.name());
  }

  @Override
  public byte[] key() {
    return key;
  }

  @Override
  public String table() {
    return session.tableNames().resource();
  }

  @Override
  public Duration sessionTtl() {
    return session.ttl();
  }

  @Override
  public void read(SqlBatch batch, Consumer<Grant> result) {
    query(batch, false, result);
  }

  @Override
  public void lock(SqlBatch batch, Consumer<Grant> result) {
    query(batch, true, result);
  }

  private void query(SqlBatch batch, boolean locks, Consumer<Grant> result) {
    byte[] entry = ("\nid=" + KeyValueCodec.encode(request.id().value()) + " ").getBytes(UTF_8);
    byte[] grant = (" seq=" + request.sequence()).getBytes(UTF_8);
    String sql = LockRow.query(batch, table(), locks);
    batch.query(sql, row -> result.accept(grantIn(row)), entry, grant, key, key);
  }

  /** The columns are the fence, 0 if the grant is absent, and the snapshot's version. */
  private Grant grantIn(long[] row) {
    long sequence = request.sequence();
    if (row.length == 0 || row[1] == 0 || row[2] < sequence) {
      return Grant.ABSENT;
    }
    // A reader may be using the write lock that its thread holds.
    boolean valid =
        FenceColumn.isValidForWriter(row[0], sequence)
            || (!exclusive && FenceColumn.isValidForReader(row[0], sequence));
    return valid ? Grant.VALID : Grant.SUPERSEDED;
  }

  @Override
  public void requireHeldInStore() {
    lease.requireRemaining(Duration.ZERO);
    try {
      // shrink() releases all but the given number of units. Keeping all of them changes nothing,
      // but reports whether the request still holds the lock.
      ShrinkAnswer answer =
          Blocking.get(
              session.shrink(request.resource(), request.id(), Request.ALL).toCompletableFuture(),
              lease.remaining().toMillis() + 1,
              MILLISECONDS);
      if (answer != ShrinkAnswer.SHRUNK) {
        throw lost();
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
      throw unconfirmed(interrupted);
    } catch (ExecutionException | TimeoutException failure) {
      lease.requireRemaining(Duration.ZERO);
      throw failure.getCause() instanceof HoldfastException translated
          ? translated
          : unconfirmed(failure);
    }
  }

  private StoreUnavailableException unconfirmed(Exception cause) {
    return new StoreUnavailableException(
        "The store has not confirmed the lease of '%s'".formatted(lease.name()),
        lease.name(),
        "table " + table(),
        cause);
  }

  @Override
  public LockLostException lost() {
    return new LockLostException(
        "Lease of '%s' was lost: its row in %s no longer shows its grant%s. Stop this work."
            .formatted(lease.name(), table(), LeaseTimes.sentence(lease, lease.name())),
        lease.name(),
        "table " + table(),
        LossReason.STORE_SAID);
  }
}
