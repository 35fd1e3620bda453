package dev.holdfast.verification.bank;

import dev.holdfast.verification.bank.service.Breakpoint;
import java.util.Locale;

/**
 * A fault that the bank chaos test injects into one service instance. Before the fault begins, the
 * test stalls some of that instance's money transfers in mid-transaction. The fault's {@link
 * Breakpoint} says where.
 */
enum Fault {
  PAUSE(Breakpoint.NONE),
  PAUSE_BEFORE_FLUSH(Breakpoint.BEFORE_FLUSH),
  PAUSE_AFTER_FLUSH(Breakpoint.AFTER_FLUSH),
  PAUSE_BEFORE_COMMIT(Breakpoint.BEFORE_COMMIT),
  KILL(Breakpoint.AFTER_FLUSH),
  REDIS_CUT(Breakpoint.BEFORE_FLUSH),
  DATABASE_CUT(Breakpoint.AFTER_FLUSH),
  /** The commit succeeds, but its reply and then the lease are lost. */
  LOST_COMMIT_REPLY(Breakpoint.BEFORE_COMMIT);

  final Breakpoint breakpoint;

  Fault(Breakpoint breakpoint) {
    this.breakpoint = breakpoint;
  }

  @Override
  public String toString() {
    return name().toLowerCase(Locale.ROOT).replace('_', '-');
  }
}
