package dev.holdfast.spring.guarantees;

import static dev.holdfast.spring.Locked.Release.AFTER_TRANSACTION;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockLostException;
import dev.holdfast.NotHeldException;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.springframework.transaction.TransactionStatus;
import org.springframework.transaction.annotation.Propagation;

/**
 * Runs seeded random programs of locks, unlocks, nested calls, transactions, rollbacks and losses.
 * After each step, the store must have exactly the locks that a hold, a call or an open transaction
 * needs. Each commit must find the leases that its transaction has used. Replay one with {@code
 * -Dseed}.
 */
@SuppressWarnings("LockNotBeforeTry") // The order of locks and unlocks is random.
class GetLockSequencesTest extends GetLockFixture {
  private static final List<String> NAMES = List.of("a", "b", "c", "d");
  private static final int MAX_DEPTH = 4;

  @Test
  void randomPrograms_releaseEachLock_andNoneBeforeItsCommit() throws Exception {
    Long only = Long.getLong("seed");
    long count = Long.getLong("seeds", 1_000);
    for (long seed : only == null ? LongStream.range(0, count).toArray() : new long[] {only}) {
      Program program = new Program(seed);
      assertThat(onOtherThread(() -> catchThrowable(program::run)))
          .as("seed %d:%n%s", seed, String.join("\n", program.trace))
          .isNull();
    }
  }

  private final class Program {
    final List<String> trace = new ArrayList<>();
    private final Random random;
    private final boolean losses;
    private final boolean multiCalls;
    private final Map<String, Integer> holds = new HashMap<>();
    private final List<String> inCalls = new ArrayList<>();

    /** For each open transaction, innermost first, the tokens of the locks that it has used. */
    private final Deque<Map<String, Optional<Long>>> transactions = new ArrayDeque<>();

    /** A loss also ends the holds that were taken together with the lost lock. */
    private final List<List<String>> together = new ArrayList<>();

    private final Set<String> lost = new HashSet<>();

    Program(long seed) {
      random = new Random(new SplittableRandom(seed).nextLong());
      losses = seed % 2 == 1;
      multiCalls = seed % 4 >= 2;
    }

    void run() {
      for (int i = 0; i < 4; i++) {
        block(0);
      }
      for (String name : NAMES) {
        while (get(name).isHeldByCurrentThread()) {
          get(name).unlock();
          holds.merge(name, -1, Integer::sum);
        }
        assertThat(isUncertain(name) || holds.getOrDefault(name, 0) == 0).as(name).isTrue();
      }
      assertThat(NAMES).noneMatch(GetLockSequencesTest.this::isLocked);
      assertThat(client.status().held()).isEmpty();
    }

    private void block(int depth) {
      for (int steps = 1 + random.nextInt(5); steps > 0; steps--) {
        List<String> names = someNames();
        try {
          step(names, depth);
        } catch (LockLostException failure) {
          trace.add("lost " + failure.lockName());
          assertThat(isUncertain(failure.lockName())).as("%s", failure).isTrue();
        }
        checkStore();
      }
    }

    private List<String> someNames() {
      int count = random.nextInt(4) == 0 ? 2 + random.nextInt(2) : 1;
      return random.ints(count, 0, NAMES.size()).distinct().mapToObj(NAMES::get).toList();
    }

    private void step(List<String> names, int depth) {
      switch (random.nextInt(depth < MAX_DEPTH ? 12 : 8)) {
        case 0, 1, 2 -> lock(names);
        case 3, 4, 5, 6 -> unlock(names);
        case 7 -> loseOrQuery(names);
        case 8, 9 -> call(multiCalls ? names : names.subList(0, 1), depth);
        default -> transaction(depth);
      }
    }

    private void lock(List<String> names) {
      trace.add("lock " + names);
      together.add(names);
      assertThat(multi(names).tryLock()).isTrue();
      names.forEach(name -> holds.merge(name, 1, Integer::sum));
      use(names);
    }

    private void unlock(List<String> names) {
      trace.add("unlock " + names);
      boolean held = names.stream().allMatch(name -> holds.getOrDefault(name, 0) > 0);
      boolean uncertain = names.stream().anyMatch(this::isUncertain);
      Throwable failure = catchThrowable(multi(names)::unlock);
      if (failure == null) {
        assertThat(held || uncertain).isTrue();
        names.forEach(name -> holds.merge(name, -1, Integer::sum));
        use(names);
      } else if (uncertain) {
        assertThat(failure).isInstanceOf(IllegalMonitorStateException.class);
        together.add(names);
      } else {
        assertThat(failure).isInstanceOf(NotHeldException.class);
        assertThat(held).isFalse();
      }
    }

    private void loseOrQuery(List<String> names) {
      String name = names.get(0);
      if (losses && random.nextBoolean() && isLocked(name)) {
        trace.add("lose " + name);
        lost.add(name);
        lose(name);
      } else {
        trace.add("query " + name);
        boolean held = get(name).isHeldByCurrentThread();
        assertThat(!held || isLocked(name)).isTrue();
        assertThat(isUncertain(name) || held == (holds.getOrDefault(name, 0) > 0)).isTrue();
      }
    }

    private void call(List<String> names, int depth) {
      boolean keeps = random.nextBoolean();
      trace.add("call " + names + (keeps ? ", kept {" : " {"));
      Runnable work =
          () -> {
            inCalls.addAll(names);
            if (keeps) {
              use(names);
            }
            block(depth + 1);
            names.forEach(inCalls::remove);
            trace.add("}");
          };
      together.add(names);
      if (keeps) {
        holdfast.lock(names).waitFor(Duration.ZERO).release(AFTER_TRANSACTION).run(work);
      } else {
        context.getBean(Service.class).run(names, work);
      }
    }

    private void transaction(int depth) {
      boolean commits = random.nextInt(4) > 0;
      Map<String, Optional<Long>> used = new HashMap<>();
      trace.add("begin {");
      TransactionStatus status = manager.getTransaction(template(Propagation.REQUIRES_NEW));
      transactions.push(used);
      block(depth + 1);
      trace.add(commits ? "} commit" : "} rollback");
      Map<String, Optional<Long>> atCommit = new HashMap<>();
      interceptions.onNext(
          "commit",
          call -> {
            used.keySet().forEach(name -> atCommit.put(name, token(name)));
            return call.proceed();
          });
      try {
        if (commits) {
          manager.commit(status);
          assertThat(atCommit).isEqualTo(used).doesNotContainValue(Optional.empty());
        } else {
          manager.rollback(status);
        }
      } finally {
        interceptions.clear();
        transactions.pop();
      }
    }

    private void use(List<String> names) {
      if (!transactions.isEmpty()) {
        names.forEach(name -> transactions.peek().putIfAbsent(name, token(name)));
      }
    }

    private boolean isUncertain(String name) {
      Set<String> affected = new HashSet<>(lost);
      for (int round = 0; round < NAMES.size(); round++) {
        together.stream()
            .filter(it -> !Collections.disjoint(it, affected))
            .forEach(affected::addAll);
      }
      return affected.contains(name);
    }

    private void checkStore() {
      for (String name : NAMES) {
        boolean needed =
            holds.getOrDefault(name, 0) > 0
                || inCalls.contains(name)
                || transactions.stream().anyMatch(it -> it.containsKey(name));
        // A transaction that keeps one lock of a call keeps all of them.
        boolean mayBeKept = multiCalls && !transactions.isEmpty();
        if (!isUncertain(name) && (needed || !mayBeKept)) {
          assertThat(isLocked(name)).as("%s is locked", name).isEqualTo(needed);
        }
      }
    }
  }
}
