package dev.holdfast.shedlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.ClientClosedException;
import dev.holdfast.LockClient;
import dev.holdfast.testing.migration.RunLog;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import net.javacrumbs.shedlock.core.DefaultLockingTaskExecutor;
import net.javacrumbs.shedlock.core.ExtensibleLockProvider;
import net.javacrumbs.shedlock.core.LockConfiguration;
import net.javacrumbs.shedlock.core.LockExtender;
import net.javacrumbs.shedlock.core.LockProvider;
import net.javacrumbs.shedlock.core.SimpleLock;
import net.javacrumbs.shedlock.support.KeepAliveLockProvider;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Migrates from ShedLock's JDBC provider to the SQL store, in one PostgreSQL database. */
@Timeout(120)
class RollingDeployTest {

  private static final Duration LONG = Duration.ofMinutes(5);
  private static final Duration LONGER = Duration.ofHours(1);
  private static final ShedLockDatabase DATABASE = new ShedLockDatabase();

  enum Version {
    OLD,
    BOTH,
    NEW
  }

  /** A lock that cannot be extended. */
  private record FixedLock(SimpleLock lock) implements SimpleLock {
    @Override
    public void unlock() {
      lock.unlock();
    }
  }

  private final String name = UUID.randomUUID().toString();
  private final LockClient client = DATABASE.connect();
  private final HoldfastLockProvider holdfast = new HoldfastLockProvider(client, "jobs");
  private final ExtensibleLockProvider old = DATABASE.oldProvider();
  private final HoldfastLockProvider both = holdfast.alsoLocking(old);

  @AfterEach
  void disconnect() {
    DATABASE.closeClients();
  }

  @AfterAll
  static void stop() {
    DATABASE.close();
  }

  private LockConfiguration job(Duration atMost, Duration atLeast) {
    return new LockConfiguration(Instant.now(), name, atMost, atLeast);
  }

  private static LockProvider provider(Version version) {
    return switch (version) {
      case OLD -> DATABASE.oldProvider();
      case BOTH ->
          new HoldfastLockProvider(DATABASE.connect(), "jobs").alsoLocking(DATABASE.oldProvider());
      case NEW -> new HoldfastLockProvider(DATABASE.connect(), "jobs");
    };
  }

  private RunLog.Instance instance(Version version) {
    DefaultLockingTaskExecutor executor = new DefaultLockingTaskExecutor(provider(version));
    return work -> executor.executeWithLock(work, job(LONG, Duration.ZERO));
  }

  private boolean isHoldfastLocked() {
    return client.lock("jobs:" + name).isLocked();
  }

  private void assertBothFree() {
    assertThat(isHoldfastLocked()).isFalse();
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  @ParameterizedTest
  @CsvSource({"OLD, BOTH", "BOTH, BOTH", "BOTH, NEW"})
  void consecutiveVersions_neverOverlap(Version one, Version other) throws Exception {
    assertThat(RunLog.countOverlaps(DATABASE.jdbcUrl(), instance(one), instance(other))).isZero();
  }

  @Test
  void skippingTheVersionWithBothLocks_letsRunsOverlap() throws Exception {
    assertThat(
            RunLog.countOverlaps(DATABASE.jdbcUrl(), instance(Version.OLD), instance(Version.NEW)))
        .isPositive();
  }

  @Test
  void lockAtLeastFor_keepsOutOldAndNewInstances() {
    both.lock(job(LONGER, LONG)).orElseThrow().unlock();
    client.close();

    assertThat(provider(Version.OLD).lock(job(LONG, LONG))).isEmpty();
    assertThat(provider(Version.NEW).lock(job(LONG, LONG))).isEmpty();
    assertThat(DATABASE.oldLockRemaining(name)).isLessThanOrEqualTo(LONG);
  }

  @Test
  void holdfastBusy_leavesTheOldLockAlone() {
    assertThat(provider(Version.NEW).lock(job(LONG, LONG))).isPresent();

    assertThat(both.lock(job(LONG, LONG))).isEmpty();
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  @Test
  void holdfastFails_leavesTheOldLockAlone() {
    client.close();

    assertThatThrownBy(() -> both.lock(job(LONG, LONG))).isInstanceOf(ClientClosedException.class);
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  @Test
  void oldLockBusy_releasesHoldfastDespiteLockAtLeastFor() {
    assertThat(provider(Version.OLD).lock(job(LONG, LONG))).isPresent();

    assertThat(both.lock(job(LONG, LONG))).isEmpty();
    assertThat(isHoldfastLocked()).isFalse();
  }

  @Test
  void oldProviderFails_releasesHoldfastDespiteLockAtLeastFor() {
    DATABASE.withoutOldTable(() ->
        assertThatThrownBy(() -> both.lock(job(LONG, LONG)))
            .hasStackTraceContaining("does not exist"));

    assertBothFree();
  }

  @Test
  void interruptWhileAcquiringTheOldLock_stillReleasesHoldfast() {
    LockProvider interrupted =
        configuration -> {
          Thread.currentThread().interrupt();
          return Optional.empty();
        };

    assertThat(holdfast.alsoLocking(interrupted).lock(job(LONG, LONG))).isEmpty();
    assertThat(Thread.interrupted()).isTrue();
    assertBothFree();
  }

  @Test
  void leaseEndsWhileTheOldProviderIsSlow_theJobDoesNotRun() {
    LockProvider slow =
        configuration -> {
          client.shutdown(Duration.ZERO);
          return old.lock(configuration);
        };

    assertThat(holdfast.alsoLocking(slow).lock(job(LONG, Duration.ZERO))).isEmpty();
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  @Test
  @Tag("slow")
  void hungJob_losesBothLocksAfterLockAtMostFor() {
    assertThat(both.lock(job(Duration.ofSeconds(5), Duration.ZERO))).isPresent();

    await().atMost(Duration.ofSeconds(30)).untilAsserted(this::assertBothFree);
  }

  @Test
  void extension_appliesToBothLocks() {
    Runnable work =
        () -> {
          LockExtender.extendActiveLock(LONGER, LONG);
          assertThat(DATABASE.oldLockRemaining(name)).isGreaterThan(LONG);
        };

    new DefaultLockingTaskExecutor(both).executeWithLock(work, job(LONG, Duration.ZERO));

    assertThat(isHoldfastLocked()).isTrue();
    assertThat(DATABASE.oldLockRemaining(name)).isPositive().isLessThanOrEqualTo(LONG);
  }

  @Test
  void oldLockLost_refusesExtension_andUnlockReleasesOnlyHoldfast() {
    SimpleLock lock = both.lock(job(LONG, Duration.ZERO)).orElseThrow();
    DATABASE.sql.update("UPDATE shedlock SET locked_by = 'other' WHERE name = ?", name);

    assertThat(lock.extend(LONGER, Duration.ZERO)).isEmpty();
    assertThat(isHoldfastLocked()).isTrue();
    lock.unlock();
    assertThat(isHoldfastLocked()).isFalse();
    assertThat(DATABASE.oldLockRemaining(name)).isPositive();
  }

  @Test
  void leaseLost_refusesExtension_andUnlockReleasesTheOldLock() {
    SimpleLock lock = both.lock(job(LONG, Duration.ZERO)).orElseThrow();
    client.shutdown(Duration.ZERO);

    assertThat(lock.extend(LONGER, Duration.ZERO)).isEmpty();
    lock.unlock();
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  /** KeepAliveLockProvider stops at the refusal, and the job keeps running. */
  @Test
  void afterARefusedExtension_theOtherLockIsKeptUntilTheJobEnds() {
    Duration atMost = Duration.ofSeconds(2);
    SimpleLock lock = both.lock(job(LONG, Duration.ZERO)).orElseThrow();
    client.shutdown(Duration.ZERO);

    assertThat(lock.extend(atMost, Duration.ZERO)).isEmpty();

    await().during(atMost.plusMillis(500)).until(() -> !DATABASE.oldLockRemaining(name).isZero());
    lock.unlock();
    assertThat(DATABASE.oldLockRemaining(name)).isZero();
  }

  @Test
  void oldProviderCannotExtend_changesNothing() {
    LockProvider fixed = configuration -> old.lock(configuration).map(FixedLock::new);
    SimpleLock lock = holdfast.alsoLocking(fixed).lock(job(LONG, Duration.ZERO)).orElseThrow();

    assertThatThrownBy(() -> lock.extend(LONGER, LONGER))
        .isInstanceOf(UnsupportedOperationException.class);
    lock.unlock();
    assertBothFree();
  }

  @Test
  void oldUnlockFails_stillReleasesHoldfast() {
    SimpleLock lock = both.lock(job(LONG, Duration.ZERO)).orElseThrow();

    DATABASE.withoutOldTable(lock::unlock);

    assertThat(isHoldfastLocked()).isFalse();
    assertThat(DATABASE.oldLockRemaining(name)).isPositive();
  }

  @Test
  void interruptedJob_releasesBothLocks() {
    SimpleLock lock = both.lock(job(LONG, Duration.ZERO)).orElseThrow();
    Thread.currentThread().interrupt();

    lock.unlock();

    assertThat(Thread.interrupted()).isTrue();
    assertBothFree();
  }

  @Test
  void unusableOldProviders_areRejected() {
    ScheduledExecutorService executor = Executors.newSingleThreadScheduledExecutor();
    executor.shutdown();

    assertThatThrownBy(() -> holdfast.alsoLocking(new KeepAliveLockProvider(old, executor)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("only the old lock");
    assertThatThrownBy(() -> holdfast.alsoLocking(new HoldfastLockProvider(client, "jobs")))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> both.alsoLocking(old)).isInstanceOf(IllegalStateException.class);
  }
}
