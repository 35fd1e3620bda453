package dev.holdfast.tck.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** A thread whose wait is over gets false, not an exception from inside. */
@ExtendWith(ContractExtension.class)
final class TimeoutResultContract {

  private static final int THREADS = 20;

  private final ContractFixture fixture;

  TimeoutResultContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void shortWaitsRightAfterTheStart_returnFalse() throws Exception {
    LockClient holder = fixture.client();
    for (int i = 0; i < THREADS; i++) {
      holder.lock(fixture.name() + i).lock();
    }
    LockClient fresh = fixture.client();
    List<CompletableFuture<Boolean>> answers = new ArrayList<>();
    for (int i = 0; i < THREADS; i++) {
      DistributedLock lock = fresh.lock(fixture.name() + i);
      answers.add(fixture.thread().submit(() -> lock.tryLock(Duration.ofMillis(50))));
    }
    for (CompletableFuture<Boolean> answer : answers) {
      assertThat(answer.get(10, TimeUnit.SECONDS)).isFalse();
    }
    for (int i = 0; i < THREADS; i++) {
      holder.lock(fixture.name() + i).unlock();
    }
  }
}
