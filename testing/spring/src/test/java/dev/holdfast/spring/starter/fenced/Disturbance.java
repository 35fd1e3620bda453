package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.starter.fenced.RecordedDatabases.Product;
import java.sql.SQLException;
import java.sql.SQLTimeoutException;
import java.util.List;
import java.util.SplittableRandom;
import org.jspecify.annotations.Nullable;

/**
 * What goes wrong in one recorded run. Positions count the calls that reach the driver.
 *
 * @param loss null if the lock stays held
 * @param lossAt the loss happens before this call, or as soon afterwards as no row lock prevents it
 * @param fault null if the driver works
 * @param faultAt the call that fails
 */
record Disturbance(@Nullable Loss loss, int lossAt, @Nullable Fault fault, int faultAt) {

  static final Disturbance NONE = new Disturbance(null, 0, null, 0);

  enum Loss {
    /** The lease ends, and its holder knows. */
    NOTICED,
    /** Only the database shows a later holder. */
    UNNOTICED,
    BOTH,
    /** The lock stays held, but a stale holder's commit passes before the token is stored. */
    EARLIER_HOLDER_COMMITS,
    /** The lock stays held, but its guard row disappears. */
    ROW_DELETED
  }

  enum Fault {
    ERROR,
    /** The next call fails too, which is usually the cleanup. */
    TWO_ERRORS,
    CONFLICT,
    LOCK_TIMEOUT,
    DISCONNECT,
    /** The call takes effect, and then the connection breaks. */
    LOST_REPLY,
    /** The fence remembers this fault and the later ones, and then sends no more batches. */
    SYNTAX,
    WITHOUT_STATE,
    UNCHECKED;

    Exception exception(Product product) {
      boolean postgresql = product == Product.POSTGRESQL;
      String message = "injected " + this;
      return switch (this) {
        case ERROR, TWO_ERRORS -> new SQLException(message, "58030");
        case CONFLICT -> new SQLException(message, "40001", postgresql ? 0 : 1213);
        case LOCK_TIMEOUT ->
            switch (product) {
              case POSTGRESQL -> new SQLException(message, "55P03");
              case MARIADB, MYSQL -> new SQLException(message, "HY000", 1205);
              case H2, SQLITE -> new SQLTimeoutException(message, "HYT00", 5);
            };
        case DISCONNECT, LOST_REPLY -> new SQLException(message, "08006");
        case SYNTAX -> new SQLException(message, "42601", postgresql ? 0 : 1064);
        case WITHOUT_STATE -> new SQLException(message);
        case UNCHECKED -> new IllegalStateException(message);
      };
    }
  }

  private static final List<Loss> LOSSES = List.of(Loss.values());
  private static final List<Fault> FAULTS = List.of(Fault.values());

  static Disturbance loss(SplittableRandom random, int calls) {
    int kinds = random.nextBoolean() ? LOSSES.size() : LOSSES.indexOf(Loss.BOTH);
    return new Disturbance(LOSSES.get(random.nextInt(kinds)), random.nextInt(calls), null, 0);
  }

  /** {@code lasting} includes the faults that change all later calls of the application. */
  static Disturbance fault(SplittableRandom random, int calls, boolean lasting) {
    Disturbance first = random.nextInt(4) == 0 ? loss(random, calls) : NONE;
    Fault fault =
        FAULTS.get(random.nextInt(lasting ? FAULTS.size() : FAULTS.indexOf(Fault.SYNTAX)));
    return new Disturbance(first.loss, first.lossAt, fault, random.nextInt(first.lossAt, calls));
  }

  @Override
  public String toString() {
    return (loss == null ? "held" : loss + "@" + lossAt)
        + (fault == null ? "" : " " + fault + "@" + faultAt);
  }
}
