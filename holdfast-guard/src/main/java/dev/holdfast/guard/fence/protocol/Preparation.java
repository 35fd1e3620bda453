package dev.holdfast.guard.fence.protocol;

import dev.holdfast.guard.fence.protocol.Proof.Access;
import dev.holdfast.sql.SqlBatch;
import dev.holdfast.sql.Trait;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** Gives a transaction its mark, idle timeout and access mode. Confined to its thread. */
final class Preparation {

  private enum Stage {
    UNPREPARED,
    PREPARED,
    /** The server refuses all writes, because there is no proof for them. */
    READ_ONLY
  }

  private final Session session;
  private Stage stage = Stage.UNPREPARED;

  /** That of the application's transaction; zero if none is set. */
  private Duration idleTimeout = Duration.ZERO;

  /** Whether an idle timeout may have to be restored. */
  private boolean idleLimited;

  Preparation(Session session) {
    this.session = session;
  }

  Duration idleTimeout() {
    return idleTimeout;
  }

  boolean isUnprepared() {
    return stage == Stage.UNPREPARED;
  }

  boolean isReadOnly() {
    return stage == Stage.READ_ONLY;
  }

  /**
   * The configured idle timeout. Without one, lock rows need the session TTL, because nobody can
   * acquire a lock while an idle transaction has locked its row.
   */
  Duration idleTimeoutFor(List<Claim> lockRows) {
    Duration configured =
        session.dialect.isSupported() ? session.fencer.idleTimeout : Duration.ZERO;
    return configured.isZero() && !lockRows.isEmpty()
        ? Collections.min(lockRows.stream().map(it -> it.requireLockRow().sessionTtl()).toList())
        : configured;
  }

  /** Limits any transaction's idle time, and keeps it on the primary. */
  void begin(SqlBatch batch, Duration idle) {
    session.dialect.prepareTransaction(batch);
    limitIdle(batch, idle);
  }

  private void limitIdle(SqlBatch batch, Duration idle) {
    if (!idle.isZero()) {
      idleLimited = true;
      session.dialect.limitIdle(batch, idle);
    }
  }

  void restoreIdleTimeout() throws SQLException {
    if (idleLimited) {
      idleLimited = false;
      session.dialect.restoreIdle(session.connection);
    }
  }

  /** Prepares the application's transaction right after the opening's last commit. */
  void beginWork(SqlBatch batch, TransactionLength length, List<Claim> lockRows) {
    boolean openEnded = length == TransactionLength.OPEN_ENDED;
    if (openEnded && session.dialect.has(Trait.BEGIN_RESTARTS) && !session.ownership.isDirect()) {
      // Otherwise a second borrower would not see a transaction that has only set a savepoint.
      session.ownership.start(batch, "");
    }
    begin(batch, openEnded ? Duration.ZERO : idleTimeoutFor(lockRows));
    if (length != TransactionLength.STATEMENT) {
      session.mark.add(batch);
    }
  }

  /** Begins the work, unless the opening's last batch has done that or the length is null. */
  void afterOpening(Proof proof, @Nullable TransactionLength length, boolean begun)
      throws SQLException {
    forget();
    idleTimeout = Duration.ZERO;
    if (length != null && proof.access() != Access.NONE) {
      if (!begun) {
        session.run(batch -> beginWork(batch, length, blockingRows(proof)));
      }
      if (length != TransactionLength.STATEMENT) {
        session.mark.finishWithJdbc();
      }
      stage = Stage.PREPARED;
      if (length != TransactionLength.OPEN_ENDED) {
        idleTimeout = idleTimeoutFor(blockingRows(proof));
      }
    }
    if (idleTimeout.isZero() && session.ownership.isDirect()) {
      // The opening's timeout must not end a long read.
      restoreIdleTimeout();
    }
  }

  /** See {@link TransactionFence#prepare}. */
  void prepare(Proof proof, boolean isFirst, boolean limitsIdle) throws SQLException {
    boolean unproven = proof.access() == Access.NONE;
    boolean marks = isFirst && !session.ownership.foundWork() && stage == Stage.UNPREPARED;
    if (proof.access() == Access.UNCONFIRMED || (unproven && session.ownership.foundWork())) {
      session.writes.start();
    }
    if (unproven && session.dialect.has(Trait.BEGIN_RESTARTS)) {
      if (marks) {
        // The server then refuses a query that would write.
        session.run(batch -> session.ownership.start(batch, " READ ONLY"));
        stage = Stage.READ_ONLY;
      }
      return;
    }
    Duration idle =
        unproven || !limitsIdle || !idleTimeout.isZero()
            ? Duration.ZERO
            : idleTimeoutFor(blockingRows(proof));
    if (stage != Stage.PREPARED || !idle.isZero()) {
      session.run(batch -> {
        if (stage != Stage.PREPARED) {
          session.dialect.prepareTransaction(batch);
        }
        limitIdle(batch, idle);
        if (marks) {
          session.mark.add(batch);
        }
      });
      if (marks) {
        session.mark.finishWithJdbc();
      }
      idleTimeout = idle.isZero() ? idleTimeout : idle;
      stage = Stage.PREPARED;
    }
  }

  /** An idle transaction on a replica blocks no other holder. */
  private static List<Claim> blockingRows(Proof proof) {
    return proof.access() == Access.READ_ONLY ? List.of() : proof.lockRows();
  }

  /** Called when the next statement begins a new transaction. */
  void forget() {
    stage = Stage.UNPREPARED;
  }

  /** Unless it is a local setting, the idle timeout belongs to the session. */
  void afterPartialRollback() {
    if (session.dialect.has(Trait.LOCAL_SETTINGS)) {
      idleTimeout = Duration.ZERO;
    }
  }

  /** Called when the server may have ended the transaction, and with it the access mode. */
  void afterPossibleEnd() {
    afterPartialRollback();
    if (isReadOnly() || session.dialect.has(Trait.LOCAL_SETTINGS)) {
      forget();
    }
  }
}
