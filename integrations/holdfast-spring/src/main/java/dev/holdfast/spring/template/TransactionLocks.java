package dev.holdfast.spring.template;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.held.CallRelease;
import dev.holdfast.spring.held.LockScope;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.held.OpenTransactions;
import dev.holdfast.spring.held.ThreadLocks;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.Place;
import dev.holdfast.spring.support.ThreadTransaction;
import java.time.Duration;
import java.util.List;
import java.util.Objects;

/** Implements {@code Locks.acquireForTransaction}, as a call that only hands its lock over. */
public final class TransactionLocks {

  private TransactionLocks() {}

  public static Lease acquire(LockClient client, String name, Duration wait)
      throws InterruptedException {
    DistributedLock lock = client.lock(name);
    Objects.requireNonNull(wait, "wait");
    if (!ThreadTransaction.isOpen()) {
      throw new IllegalStateException(
          ("Lock '%s' was not acquired: this thread has no open Spring transaction that could keep it. Call"
                  + " this from a @Transactional method at READ_COMMITTED, through its proxy."
                  + " Reactive transactions are not supported")
              .formatted(name));
    }
    String place = OpenTransactions.currentName();
    var options = new LockOptions.Builder();
    options.release = Release.AFTER_TRANSACTION;
    var method = LockedMethod.ofTemplate(new Place(place, Object.class), options.build(), null);
    var request =
        new LockedCall(
            method,
            Reporter.LOG_ONLY,
            null,
            client,
            List.of(name),
            wait,
            FencingTimeouts.defaults().maxWait());
    LockedCall call = ThreadLocks.within(request, Release.DEFAULT);
    Lease acquired = call.reentered().isEmpty() ? lock.acquire(wait) : null;
    CallRelease release = acquired == null ? null : new CallRelease(null, call).begin(acquired);
    // Only the acquisition makes the application's reporter, with its exemptions, available.
    LockedCall reported = call.withReporter(OpenTransactions.reporter());
    try (LockScope scope = new LockScope(reported, acquired, release)) {
      scope.keepForRestOfTransaction();
      if (acquired != null) {
        OpenTransactions.checkSnapshot(method.place(), OpenTransactions.reporter());
      }
      PersistenceContexts.refresh(place, new Object[0], false, false, OpenTransactions.reporter())
          .run(true);
      return call.members(acquired).get(0);
    }
  }
}
