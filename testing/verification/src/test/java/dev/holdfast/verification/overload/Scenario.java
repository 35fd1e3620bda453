package dev.holdfast.verification.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.LoadStore;
import dev.holdfast.verification.load.LoadStore.Features;
import dev.holdfast.verification.overload.OverloadedApplication.Command;
import java.time.Duration;

/**
 * The overload scenarios. Each sends a number of requests that is proportional to its size, while
 * the application holds a "bystander" lease on an unrelated lock that it must not lose.
 */
enum Scenario {

  /** Requests many locks with lease times at once, and releases them asynchronously. */
  BURST {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) {
      fixture.send(Command.BURST, size);
    }
  },

  SEMAPHORE_WAITERS(Features.ALL) {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) throws InterruptedException {
      enqueueWaiters(fixture, ContendedPrimitive.SEMAPHORE, size).run();
    }
  },

  /** Waiters of one lock, which is fair if the store supports that. */
  LOCK_WAITERS {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) throws InterruptedException {
      enqueueWaiters(
              fixture,
              store.supports(Features.FAIR)
                  ? ContendedPrimitive.FAIR_LOCK
                  : ContendedPrimitive.LOCK,
              size / 2)
          .run();
    }
  },

  /**
   * Requests time out while the network forwards nothing and the client holds many other leases.
   */
  STALL {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) {
      fixture.send(Command.HOLD, size);
      fixture.awaitOutcomes();
      fixture.awaitBystanderValidity(Duration.ofSeconds(20));
      fixture.applyToProxies(TcpProxy::blackHole);
      fixture.send(Command.REQUEST, size / 4);
      fixture.waitFor(STALL_TIME);
      fixture.applyToProxies(TcpProxy::restore);
      fixture.awaitOutcomes();
      fixture.awaitNewAcquisition();
      fixture.send(Command.RELEASE);
    }
  },

  /** The link is healthy, but needs longer than the command timeout to carry the backlog. */
  SLOW_LINK {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) throws InterruptedException {
      ContendedPrimitive primitive = ContendedPrimitive.heaviestOn(store);
      Runnable unblock = fixture.holdWithOtherClient(primitive);
      fixture.applyToProxies(proxy -> proxy.limitBandwidth(store.slowBytesPerSecond()));
      fixture.send(Command.WAIT, size / 2, primitive);
      fixture.send(Command.REQUEST, size / 2);
      fixture.awaitNewAcquisition();
      fixture.applyToProxies(TcpProxy::restore);
      unblock.run();
    }
  },

  /** Callers keep calling while the store refuses connections. */
  OUTAGE {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) {
      fixture.awaitBystanderValidity(Duration.ofSeconds(27));
      fixture.applyToProxies(TcpProxy::refuse);
      fixture.applyToProxies(TcpProxy::cut);
      // The client must keep the requests that it sends before it notices the outage, with two
      // strings and map entries each. On a Cluster that can be a whole wave, so the first one is
      // small enough for the leak tolerance.
      fixture.send(Command.TRY, size / 4);
      fixture.awaitOutcomes();
      for (int wave = 1; wave <= 8; wave++) {
        fixture.send(Command.TRY, size);
        fixture.awaitOutcomes();
        // On a slow machine, the outage must still end before the bystander lease does.
        if (wave >= 2
            && fixture.send(Command.STATUS).get(OverloadedApplication.BYSTANDER_MILLIS) < 20_000) {
          return;
        }
      }
    }

    // Allows 2 * size retained objects, a quarter of the up to 8 * size calls,
    // because the client keeps a bounded number of requests whose outcome is unknown.
    @Override
    int retainedMax(int size) {
      return 2 * size;
    }

    @Override
    void assertOutcomes(Counts outcomes, int size) {
      assertThat(outcomes.get(OverloadedApplication.REFUSED))
          .as("refused requests in %s", outcomes)
          .isGreaterThanOrEqualTo(2L * size);
    }
  },

  /** Half of the waiters time out behind the other half, which is then cancelled. */
  TIMEOUTS_AND_CANCELLATIONS {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) throws InterruptedException {
      ContendedPrimitive primitive = ContendedPrimitive.heaviestOn(store);
      Runnable unblock = enqueueWaiters(fixture, primitive, size / 2);
      fixture.send(Command.WAIT_BRIEFLY, size / 2, primitive);
      fixture.await(
          "the timeouts", counts -> counts.get(OverloadedApplication.PENDING) <= size / 2);
      fixture.send(Command.CANCEL);
      fixture.awaitOutcomes();
      unblock.run();
    }

    @Override
    void assertOutcomes(Counts outcomes, int size) {
      assertThat(outcomes.get(OverloadedApplication.CANCELLED))
          .as("cancelled requests in %s", outcomes)
          .isGreaterThanOrEqualTo(size / 2);
      // A request that times out before it has reached the store counts as refused instead.
      assertThat(outcomes.get(OverloadedApplication.TIMED_OUT))
          .as("timed-out requests in %s", outcomes)
          .isPositive();
    }
  },

  /**
   * Many grants at once, whose callbacks block while they release. Runs last, because its threads
   * linger.
   */
  BLOCKING_CALLBACKS {
    @Override
    void run(OverloadFixture fixture, LoadStore store, int size) {
      fixture.send(Command.BLOCKING_BURST, size);
    }

    // The client's callback thread pool grows while callbacks block, and they block longer on a
    // busy machine.
    @Override
    int addedThreadsMax(int size) {
      return super.addedThreadsMax(size) + size / 8;
    }
  };

  /** Longer than the default command timeout of two seconds. */
  private static final Duration STALL_TIME = Duration.ofSeconds(3);

  private final Features requiredFeatures;

  Scenario() {
    this(Features.LOCKS);
  }

  Scenario(Features requiredFeatures) {
    this.requiredFeatures = requiredFeatures;
  }

  boolean appliesTo(LoadStore store) {
    return store.supports(requiredFeatures);
  }

  /** Applies the load. The caller awaits the outcomes and then restores the network. */
  abstract void run(OverloadFixture fixture, LoadStore store, int size) throws InterruptedException;

  /**
   * The leak tolerance: how many more instances of a class may remain on the heap after the test's
   * larger run than after its smaller run.
   */
  int retainedMax(int size) {
    return size / 4;
  }

  /** How many threads a run may add to the idle application. */
  int addedThreadsMax(int size) {
    return 100;
  }

  /**
   * Asserts that every request was served. The sizes are below all documented limits, so no waiting
   * caller may be refused.
   */
  void assertOutcomes(Counts outcomes, int size) {
    assertThat(outcomes.get(OverloadedApplication.SERVED))
        .as("served requests in %s", outcomes)
        .isEqualTo(outcomes.get(OverloadedApplication.REQUESTS));
  }

  /**
   * Acquires the primitive with the fixture's second client and queues waiters behind it. Returns
   * the action that releases the primitive.
   */
  private static Runnable enqueueWaiters(
      OverloadFixture fixture, ContendedPrimitive primitive, int waiters)
      throws InterruptedException {
    Runnable unblock = fixture.holdWithOtherClient(primitive);
    fixture.send(Command.WAIT, waiters, primitive);
    fixture.awaitNewAcquisition();
    return unblock;
  }
}
