package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Fencing tokens increase over the successive leases of a name, however they are acquired. */
@ExtendWith(ContractExtension.class)
final class TokenContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;

  TokenContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @Test
  void tokens_increaseAcrossClientsThreadsAndHandoffs() {
    List<Long> tokens = Collections.synchronizedList(new ArrayList<>());
    List<CompletableFuture<Boolean>> runs = new ArrayList<>();
    for (int client = 0; client < 2; client++) {
      DistributedLock lock = fixture.client().lock(fixture.name());
      for (int thread = 0; thread < 3; thread++) {
        runs.add(
            fixture
                .thread()
                .start(() -> {
                  for (int round = 0; round < 40; round++) {
                    lock.run(LONG_WAIT, lease -> tokens.add(lease.fencingToken()));
                  }
                }));
      }
    }
    CompletableFuture.allOf(runs.toArray(CompletableFuture[]::new)).join();
    assertThat(tokens).hasSize(240);
    for (int i = 1; i < tokens.size(); i++) {
      assertThat(tokens.get(i)).isGreaterThan(tokens.get(i - 1));
    }
  }

  @Test
  void tokens_arePositive_andIncreaseWithANewClient() throws Exception {
    long first;
    try (Lease lease = fixture.client().lock(fixture.name()).acquire(LONG_WAIT)) {
      first = lease.fencingToken();
      assertThat(first).isPositive();
    }
    try (Lease lease = fixture.client().lock(fixture.name()).acquire(LONG_WAIT)) {
      assertThat(lease.fencingToken()).isGreaterThan(first);
    }
  }

  @Test
  @Needs(Capability.FORGET)
  void tokens_increaseAfterTheStoreLosesTheLock() throws Exception {
    Lease lease = fixture.client().lock(fixture.name()).acquire(LONG_WAIT);
    fixture.store().forget(fixture.resource());
    try (Lease next = fixture.client().lock(fixture.name()).acquire(LONG_WAIT)) {
      assertThat(next.fencingToken()).isGreaterThan(lease.fencingToken());
    }
    assertThatThrownBy(lease::close).isInstanceOf(LockLostException.class);
  }
}
