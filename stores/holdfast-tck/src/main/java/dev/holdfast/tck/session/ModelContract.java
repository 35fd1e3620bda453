package dev.holdfast.tck.session;

import dev.holdfast.spi.Request;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.util.Random;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ArgumentsSource;

/**
 * Sends the same seeded random commands, sequentially, to the store and to the reference model.
 * Both must produce the same answers and notifications.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.QUEUE, Capability.HANDOFF_MESSAGE, Capability.END_SESSION})
final class ModelContract {

  private static final int COMMANDS = 120;

  private final ContractFixture fixture;

  ModelContract(ContractFixture fixture) {
    this.fixture = fixture;
  }

  @ParameterizedTest
  @ArgumentsSource(ModelSeeds.class)
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void mutex_matchesTheModel(int seed) {
    new ModelRun(
            fixture, fixture.resource(), /* allowsSharedHolders= */ false, random -> Request.ALL)
        .run(new Random(seed), COMMANDS);
  }

  @ParameterizedTest
  @ArgumentsSource(ModelSeeds.class)
  @Needs(Capability.UNITS)
  void readWriteLock_matchesTheModel(int seed) {
    // A third of the requests are writers, which need all units of the lock. Readers need one.
    new ModelRun(
            fixture,
            fixture.resource(),
            /* allowsSharedHolders= */ true,
            random -> random.nextInt(3) == 0 ? Request.ALL : 1)
        .run(new Random(seed), COMMANDS);
  }

  @ParameterizedTest
  @ArgumentsSource(ModelSeeds.class)
  @Needs(Capability.UNITS)
  void semaphore_matchesTheModel(int seed) {
    // Each request is for 0 to 5 permits, where 0 means all available permits. The capacity starts
    // at 4, so some requests exceed it.
    new ModelRun(
            fixture,
            fixture.semaphore(),
            /* allowsSharedHolders= */ true,
            random -> random.nextInt(6))
        .run(new Random(seed), COMMANDS);
  }
}
