package dev.holdfast.spring.starter.fenced;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.guard.testing.Cluster.Target;
import dev.holdfast.guard.testing.Site;
import dev.holdfast.guard.testing.Store;
import dev.holdfast.guard.testing.Traits.Trait;
import dev.holdfast.spring.starter.fenced.Disturbance.Fault;
import dev.holdfast.spring.starter.fenced.Disturbance.Loss;
import dev.holdfast.spring.starter.fenced.RecordingDataSource.Call;
import dev.holdfast.spring.starter.fenced.RecordingDataSource.Link;
import java.time.Duration;
import java.util.List;
import java.util.SplittableRandom;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** One recorded run of a program. It loses the lock, fails the driver and moves the replica on. */
final class RecordedRun implements RecordingDataSource.Interceptor {

  /** Makes a token higher than any that the store issues during a recording. */
  private static final long FAR_AHEAD = 1L << 50;

  private static final Pattern POLL = Pattern.compile("WHERE (resource|r\\.name) = ");

  final String lockName;
  final String secondLockName;

  /** The calls that have reached the driver. */
  int calls;

  boolean faulted;
  private final RecordedApplication application;
  private final RecordedDatabases databases;
  private final RecordWriter writer;
  private final Disturbance disturbance;
  private final boolean stalls;
  private int lag;
  private @Nullable Lease lease;
  private boolean lost;

  RecordedRun(
      RecordedApplication application,
      String lockName,
      Disturbance disturbance,
      SplittableRandom random) {
    this.application = application;
    this.databases = application.databases;
    this.writer = application.writer;
    this.lockName = lockName;
    this.secondLockName = lockName + "+";
    this.disturbance = disturbance;
    stalls = random.nextInt(30) == 0;
    lag = stalls ? 4 : random.nextInt(3) == 0 ? 0 : random.nextInt(8);
  }

  /** Only the first lease can be lost. */
  void granted(Lease granted) {
    if (lease == null) {
      lease = granted.members().get(0);
      writer.write("granted " + lease.fencingToken());
    }
  }

  @Override
  public @Nullable Object around(Link link, String what, Call call) throws Throwable {
    int position = calls++;
    if (writer.isHolder() && position >= disturbance.lossAt()) {
      loseLock();
    }
    if (link.server == Target.REPLICA && what.startsWith("execute")) {
      replicate(POLL.matcher(what).find());
    }
    Fault fault = disturbance.fault();
    int since = position - disturbance.faultAt();
    if (fault == null || !(since == 0 || (since == 1 && fault == Fault.TWO_ERRORS))) {
      return call.run();
    }
    faulted = true;
    if (fault == Fault.LOST_REPLY) {
      call.run();
    }
    if (fault == Fault.LOST_REPLY || fault == Fault.DISCONNECT) {
      link.disconnect();
    }
    throw fault.exception(databases.product);
  }

  /**
   * The lag is counted in reads of the lock's row, so that the fence always polls equally often.
   */
  private void replicate(boolean isPoll) throws InterruptedException {
    if (lag == 0) {
      databases.replicate(List.of(lockName, secondLockName));
    } else if (isPoll && --lag == 1 && stalls) {
      writer.write("-- the replica stalls");
      Thread.sleep(RecordedApplication.REPLICA_WAIT.toMillis());
    }
  }

  private void loseLock() throws InterruptedException {
    Loss loss = disturbance.loss();
    if (loss == null || lost || lease == null || !lease.isHeld()) {
      return;
    }
    Target home = application.traits.home();
    lost =
        switch (loss) {
          case NOTICED -> true;
          case UNNOTICED, BOTH -> showLaterHolder(lease);
          case EARLIER_HOLDER_COMMITS ->
              databases.countCheck(home, lease.name(), lease.fencingToken());
          case ROW_DELETED -> databases.deleteToken(home, lease.name());
        };
    if (lost) {
      if (loss == Loss.NOTICED || loss == Loss.BOTH) {
        end(lease);
      }
      writer.write("-- " + loss);
      if (loss == Loss.ROW_DELETED) {
        // The fence may poll for the row until its time is up.
        writer.limitRepeats();
      }
    }
  }

  private boolean showLaterHolder(Lease stale) {
    Target home = application.traits.home();
    return databases.hasGuardTable(home)
        ? databases.storeToken(home, stale.name(), stale.fencingToken() + FAR_AHEAD)
        : databases.supersede(stale.name());
  }

  private void end(Lease held) throws InterruptedException {
    LockClient client = application.client;
    if (databases.store == Store.MEMORY) {
      client.revoke(held.name(), held.fencingToken(), RevokeMode.FORCE, Duration.ZERO);
    } else {
      application.bank.endSession();
      client.lock("finds the session ended").run(Duration.ofMinutes(1), unused -> {});
    }
    Site.poll().until(() -> !held.isHeld());
  }

  /** Whether a statement may have changed a session for later runs. */
  boolean isDisturbed() {
    return faulted || (lost && application.traits.has(Trait.SHARES));
  }
}
