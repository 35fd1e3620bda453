package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockLostException;
import dev.holdfast.Partition;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.PartialCommitException;
import java.lang.ref.WeakReference;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.datasource.DataSourceUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** What the worker of {@code HoldfastTemplate.partitions} holds, and what its fence rejects. */
class PartitionWorkerTest extends FencedLockFixture {

  /** The only worker of a group. It runs a test's steps, and catches their exceptions. */
  private static final class Worker {
    private record Task(PartitionWorker steps, CompletableFuture<Boolean> done) {}

    private final BlockingQueue<Task> tasks = new LinkedBlockingQueue<>();

    void work(Partition partition) throws InterruptedException {
      while (partition.isActive()) {
        Task task = tasks.poll(10, MILLISECONDS);
        if (task != null) {
          try {
            task.steps.run(partition);
            task.done.complete(true);
          } catch (Throwable failure) {
            task.done.completeExceptionally(failure);
          }
        }
      }
    }

    void run(PartitionWorker steps) throws Exception {
      Task task = new Task(steps, new CompletableFuture<>());
      tasks.add(task);
      task.done.get(TIMEOUT.toSeconds(), SECONDS);
    }
  }

  private final Worker fencedWorker = new Worker();
  private final Worker plainWorker = new Worker();
  private Partitions fencedMember;

  @BeforeAll
  void startWorkers() {
    fencedMember = holdfast.partitions("fenced", 1).fenced().start(fencedWorker::work);
    holdfast.partitions("plain", 1).start(plainWorker::work);
  }

  /** The groups keep their own locks. */
  @AfterEach
  @Override
  void nothingIsLeftBehind() {
    until(() -> !isLocked("a") && !isLocked("b"));
  }

  private Worker worker(boolean fenced) {
    return fenced ? fencedWorker : plainWorker;
  }

  /** The exception's type depends on whether earlier tests have committed under the lease. */
  private void assertRejected(Runnable work) {
    assertStores(
        0,
        () ->
            assertThatThrownBy(work::run)
                .isInstanceOfAny(FencedRollbackException.class, PartialCommitException.class));
  }

  @Test
  void leaseLostInTransaction_rollsItBack_andTheNextLeaseCommits() throws Exception {
    fencedWorker.run(it -> {
      assertRejected(transaction(this::deposit, () -> lose(it.lease())));
      assertRejected(this::depositWithSql);
      assertThatThrownBy(this::depositWithSql).hasMessageStartingWith("A partition's worker");
    });
    fencedWorker.run(it -> assertStores(2, transaction(this::deposit), this::depositWithSql));
  }

  @Test
  void withoutFence_lostLeaseCommitsNothing() throws Exception {
    plainWorker.run(_ -> under("plain/0").run());
    plainWorker.run(it -> {
      Runnable work = transaction(this::deposit, () -> lose(it.lease()));
      assertStores(
          0,
          failing(LockLostException.class, work),
          failing(LockLostException.class, this::depositWithSql));
    });
  }

  @Test
  void rejectedWorker_thatCatchesTheException_isReportedAndGetsANewLease() throws Exception {
    AtomicLong rejectedToken = new AtomicLong();
    fencedWorker.run(it -> {
      rejectedToken.set(it.lease().fencingToken());
      assertRejected(transaction(this::deposit, overtaking("fenced/0")));
      assertThat(it.lease().isHeld()).isTrue();
      assertThat(it.isActive()).isFalse();
      it.sleep(TIMEOUT.multipliedBy(10));
    });

    fencedWorker.run(
        it -> assertThat(it.lease().fencingToken()).isGreaterThan(rejectedToken.get()));
    assertThat(fencedMember.status().failing()).containsExactly(0);
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void ownLock_isReentered_andStaysHeld(boolean fenced) throws Exception {
    worker(fenced)
        .run(it -> {
          String own = it.lease().name();
          assertThat(Locks.currentLease()).containsSame(it.lease());
          for (String kind : List.of("annotation", "template", "transaction")) {
            assertStores(1, () -> call(kind, own, transaction(this::deposit)));
          }
          for (HoldfastLock lock : List.of(get(own), fenced(own))) {
            assertStores(1, under(lock, transaction(this::deposit)));
            assertStores(1, transaction(under(lock, this::deposit)));
          }
          failing(IllegalMonitorStateException.class, unlocking(own)).run();
          assertThat(token(own)).contains(it.lease().fencingToken());
          assertThat(it.isActive()).isTrue();
        });
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void otherLocks_work_andTheirLossDoesNotEndTheWorker(boolean fenced) throws Exception {
    worker(fenced)
        .run(it -> {
          assertStores(1, () -> call("annotation", "a", transaction(this::deposit)));
          assertStores(1, () -> lock("a").fenced().run(transaction(this::deposit)));
          assertStores(1, under("a", transaction(this::deposit)), free("a"));
          assertStores(1, transaction(under("a", this::deposit), locked("a")), free("a"));
          assertRejected(under("a", transaction(this::deposit, losing("a"))));
          assertStores(1, transaction(this::deposit));
          assertThat(it.isActive()).isTrue();
        });
  }

  @Test
  void lostNestedLock_thatIsStillHeld_endsAWorkerThatCatchesTheException() throws Exception {
    fencedWorker.run(it -> {
      HoldfastLock nested = fenced("a");
      nested.lock();
      assertRejected(transaction(this::deposit, losing("a")));
      assertThat(it.isActive()).isFalse();
    });
    fencedWorker.run(it -> assertStores(1, transaction(this::deposit)));
  }

  @ParameterizedTest
  @ValueSource(booleans = {true, false})
  void transactionThatIsLeftOpen_isRolledBack_andTheWorkerRestarted(boolean thrown)
      throws Exception {
    AtomicBoolean first = new AtomicBoolean(true);
    CompletableFuture<Boolean> joinedIt = new CompletableFuture<>();
    PartitionWorker careless =
        partition -> {
          if (first.getAndSet(false)) {
            context.getBean(PlatformTransactionManager.class).getTransaction(null);
            depositWithSql();
            if (thrown) {
              throw new IllegalStateException("planned");
            }
          } else {
            joinedIt.complete(TransactionSynchronizationManager.isActualTransactionActive());
          }
        };
    assertStores(
        0,
        () -> {
          try (Partitions member = holdfast.partitions("open", 1).fenced().start(careless)) {
            assertThat(joinedIt).succeedsWithin(TIMEOUT).isEqualTo(false);
            assertThat(member.status().failing()).containsExactly(0);
            assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
          }
        });
  }

  @Test
  void fence_outlastsNestedLocks() throws Exception {
    fencedWorker.run(it -> {
      assertStores(2, under("a", this::depositWithSql), under("fenced/0", this::depositWithSql));
      assertRejected(transaction(this::deposit, () -> lose(it.lease())));
    });
  }

  @Test
  void fence_keepsNothingOfFinishedTransactions() throws Exception {
    List<WeakReference<Object>> used = new ArrayList<>();
    Runnable note =
        () -> {
          used.add(weak(DataSourceUtils.getConnection(jdbc.getDataSource())));
          TransactionSynchronizationManager.getSynchronizations().forEach(it -> used.add(weak(it)));
        };
    fencedWorker.run(it -> {
      for (int i = 0; i < 20; i++) {
        transaction(this::deposit, note).run();
        under("a", transaction(this::deposit, note)).run();
        lock("b").fenced().run(transaction(this::deposit, note, () -> used.add(weak(lease()))));
        assertThat(pool.getHikariPoolMXBean().getActiveConnections()).isZero();
      }
      // The last ones may still be remembered.
      List<WeakReference<Object>> early = used.subList(0, used.size() / 2);
      until(() -> {
        System.gc();
        return early.stream().allMatch(reference -> reference.refersTo(null));
      });
    });
  }

  private static WeakReference<Object> weak(Object target) {
    return new WeakReference<>(target);
  }
}
