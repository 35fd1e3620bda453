package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.HOURS;
import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.held.Task;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.web.context.request.AbstractRequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/** A lost fenced lock fails its thread's work until the code that has locked is known to end. */
class LostFencedLockTest extends FencedLockFixture {
  private final Runnable rejected =
      failing(FencedRollbackException.class, transaction(this::deposit));

  /** The idiom whose {@code finally} block also runs if the acquisition throws. */
  private Runnable lockingInsideTry(HoldfastLock lock) {
    return () -> {
      try {
        if (lock.tryLock()) {
          transaction(this::deposit).run();
        }
      } finally {
        if (lock.isHeldByCurrentThread()) {
          lock.unlock();
        }
      }
    };
  }

  private static Runnable task(Runnable... steps) {
    return runOf(/* job= */ null, steps);
  }

  private static Runnable runOf(Object job, Runnable... steps) {
    return () -> {
      try (Task task = new Task(job)) {
        steps(steps).run();
        task.returned = true;
      }
    };
  }

  @Test
  void failedReentry_beforeItsTry_leavesTheRestOfItsTaskUsable() {
    HoldfastLock shared = fenced("a");
    Runnable sameObject =
        under(shared, losing("a"), failing(LockLostException.class, shared::lock));
    Runnable newObjects =
        steps(
            locking("a"),
            losing("a"),
            failing(LockLostException.class, locking("a")),
            unlocking("a"));

    for (Runnable item : List.of(sameObject, newObjects)) {
      assertStores(
          2, task(item, transaction(this::deposit), under("a", transaction(this::deposit))));
    }
  }

  @Test
  void validHold_fencesTheJobsNextRun() {
    HoldfastLock lock = fenced("a");
    Runnable stillHeld = () -> assertThat(lock.isHeldByCurrentThread()).isTrue();

    assertStores(
        0,
        task(lock::lock),
        task(stillHeld),
        task(stillHeld, this::read, losing("a"), task(), rejected));
    assertStores(1, task(transaction(this::deposit)));
  }

  @Test
  void holdThatIsLostBetweenTasks_failsNoneOfThem() {
    assertStores(1, task(locking("a")), losing("a"), task(transaction(this::deposit)));
  }

  @Test
  void jobThatRemembersItsLock_writesNothingUntilItLocksAgain() {
    Object job = new Object();
    Runnable write = transaction(this::deposit);
    Runnable failingRun = runOf(job, rejected);

    for (Runnable loss :
        List.of(
            losing("a"),
            task(losing("a")),
            runOf(job, losing("a")),
            runOf(job, losing("a"), rejected),
            task(losing("a"), rejected))) {
      steps(runOf(job, locking("a")), loss).run();

      assertStores(1, runOf(job), failingRun, task(write), failingRun, failingRun);
      assertStores(2, runOf(job, under("a", write)), runOf(job, write));
    }
  }

  @Test
  void jobWhoseValidLeaseIsRejected_freesTheLock_andWritesNothingUntilItAsks() {
    Object job = new Object();
    Runnable notHeld = () -> assertThat(get("a").isHeldByCurrentThread()).isFalse();
    Runnable write = transaction(this::deposit);

    assertStores(
        0,
        runOf(job, locking("a")),
        runOf(job, overtaking("a"), rejected),
        free("a"),
        runOf(job, rejected));
    assertStores(1, runOf(job, notHeld, write));
  }

  @Test
  void jobThatMissedAnUnlock_andGoesOnLocking_failsNoRunAfterTheLoss() {
    Object job = new Object();
    Runnable readsFirst = runOf(job, this::read, under("b", transaction(this::deposit)));

    assertStores(2, runOf(job, locking("a")), readsFirst, losing("a"), readsFirst);
  }

  @Test
  void otherTasksUseOfTheLostLock_leavesTheJobFenced() {
    Object job = new Object();
    Runnable query = () -> assertThat(get("a").isLocked()).isFalse();

    assertStores(
        0, runOf(job, locking("a")), losing("a"), task(query, under("a")), runOf(job, rejected));
    assertStores(1, runOf(job, under("a", transaction(this::deposit))));
  }

  @Test
  void jobsPartlyLostMultiLock_isReleased_andCanBeLockedAgain() {
    Object job = new Object();
    HoldfastLock both = holdfast.getMultiLock(fenced("a"), fenced("b"));

    assertStores(0, runOf(job, both::lock), losing("a"), task(), free("b"), runOf(job, rejected));
    assertStores(1, runOf(job, under(both, transaction(this::deposit))));
  }

  @Test
  void transactionalJobThatAsksInEachRun_doesNotFailAfterLosingItsLocks() {
    Object job = new Object();
    Runnable ensure =
        () -> {
          for (String name : List.of("a", "b")) {
            if (!get(name).isHeldByCurrentThread()) {
              fenced(name).lock();
            }
          }
        };
    Runnable run = runOf(job, transaction(ensure, this::deposit));

    assertStores(3, run, run, losing("a"), losing("b"), run);
    runOf(job, unlocking("a"), unlocking("b")).run();
  }

  @Test
  void jobThatMissesTheLossInItsFirstRun_staysFenced_untilAnotherTaskLocksForItsThread() {
    Object job = new Object();

    assertStores(0, runOf(job, locking("a"), losing("a")), runOf(job, rejected));
    assertStores(1, task(locking("a")), runOf(job, transaction(this::deposit)), losing("a"));
    assertThatThrownBy(runOf(job, this::read)::run).isInstanceOf(PartialCommitException.class);
    runOf(job, under("a")).run();
  }

  @Test
  void jobWhoseOwnExceptionSkipsItsUnlock_failsNoRunAfterTheLoss() {
    Object job = new Object();
    Runnable failingRun = runOf(job, locking("a"), LockFixture::failWork);

    assertStores(
        1,
        failing(RuntimeException.class, failingRun),
        losing("a"),
        runOf(job, transaction(this::deposit)));
  }

  @Test
  void jobWhoseFailureSkipsItsUnlock_failsNoLaterRun() {
    Object job = new Object();

    assertStores(
        1, runOf(job, locking("a"), losing("a"), rejected), runOf(job, transaction(this::deposit)));
  }

  @Test
  void jobThatLocksOrAsksInEachRun_doesNotFailAfterALoss() {
    Object job = new Object();
    Runnable write = transaction(this::deposit);
    Runnable notHeld = () -> assertThat(get("a").isHeldByCurrentThread()).isFalse();
    Runnable twoRuns = steps(runOf(job, locking("a")), runOf(job, locking("a")));

    assertStores(1, twoRuns, losing("a"), runOf(job, under("a", write)), free("a"));
    assertStores(1, runOf(job, locking("a")), losing("a"), runOf(job, notHeld, write));
  }

  @Test
  void lockThatAnElectorConfirms_fencesTheOtherTasks_untilItsNextRun() {
    Runnable write = transaction(this::deposit);
    Runnable refused = () -> assertThatThrownBy(write::run).hasMessageContaining("lost lock 'a'");
    Runnable asks = () -> assertThat(get("a").isHeldByCurrentThread()).isTrue();
    Runnable otherAsks = () -> assertThat(get("a").isHeldByCurrentThread()).isFalse();

    for (Runnable confirms : List.of(asks, locking("a"))) {
      Object elector = new Object();
      Object worker = new Object();
      assertStores(
          1,
          runOf(elector, locking("a")),
          runOf(elector, confirms),
          runOf(worker, under("a"), write));

      assertStores(0, losing("a"), runOf(worker, refused), task(task(), refused));
      assertStores(2, runOf(new Object(), otherAsks, write), task(otherAsks, write), task(refused));
      // The elector may write before it asks, or have moved on to another name.
      assertStores(3, runOf(elector, write), runOf(worker, write), task(write));
    }
  }

  @Test
  void electorThatAsksFirst_fencesTheOtherTasksFromItsFirstRun() {
    Object elector = new Object();
    Runnable write = transaction(this::deposit);
    Runnable refused = () -> assertThatThrownBy(write::run).hasMessageContaining("lost lock 'a'");
    Runnable elects =
        () -> assertThat(get("a").isHeldByCurrentThread() || fenced("a").tryLock()).isTrue();
    Runnable run = runOf(elector, elects, under("a"), write);

    assertStores(2, run, losing("a"), task(refused), run, losing("a"), task(refused));
    assertStores(3, run, run, losing("a"), task(refused), runOf(elector, write));
  }

  @Test
  void jobThatHasAskedOnlyOnce_staysFencedWithTheOtherTasks_untilItAsksAgain() {
    Object job = new Object();
    Runnable asks = get("a")::isHeldByCurrentThread;
    Runnable stale = steps(runOf(job, rejected), task(rejected));

    assertStores(0, runOf(job, asks, locking("a")), losing("a"), stale, stale);
    assertStores(1, runOf(job, asks), task(transaction(this::deposit)));
  }

  @Test
  void electorThatSkipsAQuestion_stillFencesTheOtherTasks_andIsNotStopped() {
    Object elector = new Object();
    Runnable asks = get("a")::isHeldByCurrentThread;
    Runnable write = transaction(this::deposit);
    steps(runOf(elector, asks, locking("a")), runOf(elector, asks), runOf(elector)).run();

    assertStores(0, losing("a"), task(rejected));
    assertStores(2, runOf(elector, write), task(write));
  }

  @Test
  void jobThatAsksOnlyBeforeItLocks_andThenRemembers_staysFenced() {
    Object job = new Object();

    assertStores(
        0,
        runOf(job, get("a")::isHeldByCurrentThread, locking("a")),
        runOf(job),
        losing("a"),
        runOf(job, rejected),
        runOf(job, rejected));
    runOf(job, under("a")).run();
  }

  @Test
  void jobThatTakesAnElectorsLostLock_andRemembersIt_staysFenced() {
    Object elector = new Object();
    Object job = new Object();
    Runnable asks = get("a")::isHeldByCurrentThread;

    steps(runOf(elector, asks, locking("a")), losing("a"), runOf(job, locking("a"))).run();

    assertStores(0, task(), losing("a"), runOf(elector, asks), runOf(job, rejected));
    runOf(job, under("a")).run();
  }

  @Test
  void failuresThatSkipTheUnlockTwice_failNoOtherTask() {
    Runnable run =
        failing(RuntimeException.class, runOf(new Object(), locking("a"), LockFixture::failWork));

    assertStores(1, run, run, losing("a"), task(transaction(this::deposit)));
  }

  @Test
  void electorWhoseRunFails_leavesTheOtherTasksFenced() {
    Object elector = new Object();
    Runnable asks = get("a")::isHeldByCurrentThread;
    Runnable outage = failing(RuntimeException.class, runOf(elector, asks, LockFixture::failWork));
    steps(runOf(elector, asks, locking("a")), runOf(elector, asks), losing("a")).run();

    assertStores(0, outage, task(rejected), outage, task(rejected));
    assertStores(1, runOf(elector, asks), task(transaction(this::deposit)));
  }

  @Test
  void jobThatAsksForTheLockOfAStartupJob_becomesItsElector() {
    Runnable asks = get("a")::isHeldByCurrentThread;

    for (Runnable startup : List.of(locking("a"), steps(asks, locking("a")))) {
      Runnable elects = runOf(new Object(), asks);
      assertStores(0, runOf(new Object(), startup), elects, losing("a"), task(rejected));
      assertStores(1, elects, task(transaction(this::deposit)));
    }
  }

  @Test
  void cooldownThatItsJobConfirms_failsNoTaskAfterItsEnd() {
    Object job = new Object();
    Runnable run = runOf(job, () -> fenced("a").lock(1, HOURS));

    assertStores(1, run, run, losing("a"), task(transaction(this::deposit)));
  }

  @Test
  void missedUnlock_failsNoOtherTask_althoughLaterRunsAskBeforeTheyUnlock() {
    Object job = new Object();

    assertStores(
        1,
        runOf(job, locking("a")),
        runOf(job, under("a")),
        losing("a"),
        task(transaction(this::deposit)));
  }

  @Test
  void jobThatMissedAnUnlock_andWritesBeforeItLocks_continues() {
    Object job = new Object();
    Runnable run = runOf(job, transaction(this::deposit), under("b"));

    assertStores(2, runOf(job, locking("a")), run, losing("a"), run);
  }

  @Test
  void monitorThatAsks_leavesTheRememberingJobFenced() {
    Object job = new Object();
    Runnable monitor = runOf(new Object(), get("a")::isHeldByCurrentThread);

    assertStores(0, runOf(job, locking("a")), monitor, losing("a"), monitor, runOf(job, rejected));
    runOf(job, under("a")).run();
  }

  @Test
  void jobThatLetsItsLeaseTimeRunOut_failsNoLaterRun() {
    Object job = new Object();
    runOf(job, () -> fenced("a").lock(100, MILLISECONDS)).run();
    awaitEnd("a");

    assertStores(1, runOf(job, transaction(this::deposit)));
  }

  @Test
  void rejectedHold_endsWithItsTask_althoughItsLeaseSeemsValid() {
    assertStores(0, task(locking("a"), overtaking("a"), rejected), free("a"));
  }

  @Test
  void lostCooldownAroundAFencedHold_failsOnlyOneLaterTransaction() {
    get("a").lock(1, HOURS);
    Runnable later = transaction(this::deposit);
    Runnable fails = failing(LockLostException.class, later);

    assertStores(2, under("a", transaction(this::deposit)), losing("a"), fails, later);
    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void innerFencedHold_inANewTransaction_leavesItsCallerUsable() {
    Runnable inner = transaction(under("a", this::deposit));

    assertStores(2, () -> lock("a").run(transaction(inner, this::deposit)));
    assertStores(2, under(get("a"), transaction(inner, this::deposit)));
  }

  @Test
  void failedReentry_beforeItsTry_leavesAThreadWithoutTasksUsable() {
    steps(locking("a"), losing("a"), failing(LockLostException.class, locking("a"))).run();

    assertThat(get("a").isHeldByCurrentThread()).isFalse();
    assertStores(1, transaction(this::deposit));
  }

  @Test
  void validHold_whoseUnlockWasIgnored_isReleasedWithItsTask() {
    HoldfastLock other = fenced("b");
    Runnable reentry = failing(LockLostException.class, other::lock);

    request(under("a", locking("b"), losing("a"), reentry, other::unlock));

    free("b").run();
  }

  @Test
  void innerFencedHold_fencesTheRestOfTheOuterOne() {
    assertStores(0, under(get("a"), under("a", this::read), losing("a"), rejected));
    assertStores(1, under(get("a"), under("a"), transaction(this::deposit)));
    assertStores(
        0,
        failing(
            RuntimeException.class,
            () -> lock("a").run(steps(under("a"), losing("a"), transaction(this::deposit)))));
  }

  /** As with an aspect's {@code @After} advice, whose stack is nearer to the work than the lock. */
  @Test
  void calleeThatUnlocksThroughANewLockObject_endsTheHold() {
    Runnable callee =
        () -> {
          try {
            read();
          } finally {
            assertThat(fenced("a").isHeldByCurrentThread()).isFalse();
          }
        };
    steps(locking("a"), losing("a")).run();

    assertRolledBack(callee);

    assertThat(get("a").getHoldCount()).isZero();
  }

  @Test
  void failedReentry_afterSuccessfulOnesFromTheSamePlace_endsNoHold() {
    Runnable loop =
        () -> {
          for (int i = 0; i < 4; i++) {
            Throwable failure = catchThrowable(lockingInsideTry(fenced("a"))::run);
            assertThat(failure == null).isEqualTo(i == 0);
            if (i == 0) {
              lose("a");
            }
          }
        };

    assertStores(1, under("a", loop));
  }

  @Test
  void failedReentry_inTheLockingMethod_isToldApartByItsLockObject() {
    HoldfastLock outer = fenced("a");
    HoldfastLock inner = fenced("a");
    steps(outer::lock, losing("a")).run();

    assertThatThrownBy(inner::lock).isInstanceOf(LockLostException.class);
    assertThat(inner.isHeldByCurrentThread()).isFalse();
    rejected.run();

    assertThatThrownBy(outer::lock).isInstanceOf(LockLostException.class);
    assertThat(outer.isHeldByCurrentThread()).isFalse();
    assertThat(outer.getHoldCount()).isZero();
  }

  @Test
  void reentry_getsNoNewToken_howeverOftenItIsRetried() {
    List<Runnable> reentries =
        List.of(
            under("a", LockFixture::mustNotRun),
            lockingInsideTry(fenced("a")),
            lockingInsideTry(get("a")),
            under("b", LockFixture::mustNotRun),
            () -> lock("a").run(LockFixture::mustNotRun),
            () -> lock("a").fenced().run(LockFixture::mustNotRun));
    for (Runnable reentry : reentries) {
      Runnable retry = failing(LockLostException.class, reentry);

      assertStores(0, under("a", losing("a"), retry, retry, retry, free("a"), rejected));
      assertStores(1, under("a", transaction(this::deposit)));
    }
  }

  @Test
  void expiredLeaseTime_isALossLikeAnyOther() {
    fenced("a").lock(100, MILLISECONDS);
    awaitEnd("a");

    assertStores(0, rejected, failing(LockLostException.class, get("a")::lock), rejected);
    assertThat(get("a").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void innerHoldThatSkipsItsUnlock_leavesTheOuterOneFenced() {
    assertStores(0, under("a", under("a", losing("a")), rejected));
    assertStores(0, under("a", under(get("a"), losing("a")), rejected));
  }

  @Test
  void helperThatOnlyUnlocks_endsTheHold_afterAFailedReentry() {
    HoldfastLock lock = fenced("a");
    assertThat(lock.tryLock()).isTrue();

    runAndUnlock(lock, steps(losing("a"), failing(LockLostException.class, fenced("a")::lock)));

    int holds = lock.getHoldCount();
    lock.forceUnlock(); // A remaining hold would fail the thread's later tests.
    assertThat(holds).isZero();
  }

  private static void runAndUnlock(HoldfastLock lock, Runnable work) {
    try {
      work.run();
    } finally {
      if (lock.isHeldByCurrentThread()) {
        lock.unlock();
      }
    }
  }

  @Test
  void transactionalHelper_canUnlockIt() {
    steps(locking("a"), losing("a")).run();

    failing(LockLostException.class, transaction(unlocking("a"))).run();

    assertThat(get("a").getHoldCount()).isZero();
  }

  @Test
  void queries_doNotEndTheHold() {
    HoldfastLock lock = fenced("a");
    steps(lock::lock, losing("a")).run();

    assertThat(lock.isLocked()).isTrue();
    assertThat(lock.getHoldCount()).isOne();
    assertThat(lock.remainTimeToLive()).isEqualTo(-2);
    assertThat(lock.currentLease().orElseThrow().isHeld()).isFalse();
    rejected.run();

    assertThat(lock.isLocked() && lock.isHeldByCurrentThread()).isFalse();
    assertThat(lock.isLocked()).isFalse();
  }

  @Test
  void membersOfALostMultiLock_canEndOneByOne() {
    steps(multi(List.of("a", "b")).fenced()::lock, losing("b")).run();

    assertThat(get("a").isHeldByCurrentThread()).isTrue();
    get("a").unlock();
    rejected.run();
    assertThat(get("b").isHeldByCurrentThread()).isFalse();
  }

  @Test
  void unlocksInOneFinallyBlock_allRun() {
    steps(locking("a"), locking("b"), losing("a"), losing("b")).run();

    unlocking("b").run();
    failing(LockLostException.class, unlocking("a")).run();
  }

  @Test
  void unlockInFinally_keepsTheFirstException() {
    Runnable statement = steps(losing("a"), this::depositWithSql);
    Runnable reentry = steps(losing("a"), locking("a"));

    assertRolledBack(unlockingAfter(locking("a"), statement));
    assertRolledBack(unlockingAfter(locking("a"), transaction(this::deposit, losing("a"))));
    assertRolledBack(transaction(unlockingAfter(locking("a"), statement)));
    assertRolledBack(unlockingAfter(get("a")::lock, unlockingAfter(locking("a"), statement)));
    assertThatThrownBy(unlockingAfter(locking("a"), reentry)::run)
        .hasMessageContaining("no new fencing token");
    // The next loss is a new one.
    failing(LockLostException.class, unlockingAfter(locking("a"), losing("a"))).run();
  }

  private Runnable unlockingAfter(Runnable lock, Runnable work) {
    return () -> {
      lock.run();
      try {
        work.run();
      } finally {
        get("a").unlock();
      }
    };
  }

  @Test
  void manyOtherHolds_doNotEvictIt() throws InterruptedException {
    steps(locking("a"), losing("a")).run();

    for (int i = 0; i < 200; i++) {
      var _ = get("cooldown" + i).tryLock(0, 1, MILLISECONDS);
    }

    rejected.run();
    unlocking("a").run();
  }

  private void forgetToUnlock() {
    fenced("a").lock();
  }

  @Test
  void threadThatNeverUnlocks_keepsFailing_andNamesTheLock() {
    forgetToUnlock();
    lose("a");

    for (Runnable task : List.of(transaction(this::deposit), lockingInsideTry(fenced("a")))) {
      assertThatThrownBy(task::run).hasMessageContainingAll("'a'", "has not unlocked");
      rejected.run();
    }
    assertThat(get("a").forceUnlock()).isFalse();
  }

  @Test
  void lossAfterTheUnlock_asksForNoUnlock() {
    assertThatThrownBy(transaction(under("a", this::deposit), losing("a"))::run)
        .isInstanceOf(FencedRollbackException.class)
        .hasMessageNotContaining("unlock");
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void endOfAWebRequest_endsItsHold(boolean lostDuringIt) {
    if (lostDuringIt) {
      request(locking("a"), losing("a"), rejected);
    } else {
      request(locking("a"));
      locked("a").run();
      lose("a");
    }

    assertStores(1, () -> request(transaction(this::deposit)));
    assertStores(1, () -> request(transaction(under("a", this::deposit))));
  }

  @Test
  void endOfAnInnerRequest_leavesTheEnclosingHoldFenced() {
    assertStores(0, under("a", () -> request(under("b"), losing("a")), rejected));
  }

  private static void request(Runnable... steps) {
    Request request = new Request();
    RequestContextHolder.setRequestAttributes(request);
    try {
      steps(steps).run();
    } finally {
      RequestContextHolder.resetRequestAttributes();
      request.requestCompleted();
    }
  }

  /** The starter's tests have a real servlet container. */
  private static final class Request extends AbstractRequestAttributes {
    @Override
    public void registerDestructionCallback(String name, Runnable callback, int scope) {
      registerRequestDestructionCallback(name, callback);
    }

    @Override
    public Object getAttribute(String name, int scope) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void setAttribute(String name, Object value, int scope) {
      throw new UnsupportedOperationException();
    }

    @Override
    public void removeAttribute(String name, int scope) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String[] getAttributeNames(int scope) {
      throw new UnsupportedOperationException();
    }

    @Override
    public Object resolveReference(String key) {
      throw new UnsupportedOperationException();
    }

    @Override
    public String getSessionId() {
      throw new UnsupportedOperationException();
    }

    @Override
    public Object getSessionMutex() {
      throw new UnsupportedOperationException();
    }

    @Override
    protected void updateAccessedSessionAttributes() {}
  }
}
