package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.SkewedTime;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * A seeded, single-threaded simulation of a countdown latch in virtual time. Over faulty networks,
 * clients run successive rounds: they set the count, count down exactly to zero, and await the
 * latch. A fault phase is followed by a recovery phase.
 *
 * <p>No await may return before all count-downs of its round have started, which detects a
 * count-down that is applied twice or in the next round. All awaits must return during recovery,
 * which detects a dropped count-down.
 */
final class LatchSimulation {

  static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "latch");

  private static final Duration FAULT_PHASE = Duration.ofSeconds(60);
  private static final Duration RECOVERY_PHASE = Duration.ofSeconds(60);

  /** A round that a client has started. The store may not have confirmed it yet. */
  private static final class Round {
    private final int number;
    private final int count;
    private int countDownsStarted;

    private Round(int number, int count) {
      this.number = number;
      this.count = count;
    }
  }

  private final Random random;
  private final VirtualTime time;
  private final MemorySpaceView storeState;
  private final List<SimulatedLatchClient> clients = new ArrayList<>();

  @SuppressWarnings("UndefinedEquals") // A CompletableFuture equals only itself.
  private final Map<CompletableFuture<?>, String> futures = new LinkedHashMap<>();

  private final boolean verbose;
  private @Nullable Round currentRound;
  private boolean recovering;
  private int endedRounds;

  LatchSimulation(long seed, boolean verbose) {
    this.verbose = verbose;
    random = new Random(seed);
    time = new VirtualTime(seed);
    String name = "latches-" + UUID.randomUUID();
    storeState = MemorySpaceView.open(name, time);
    int count = 2 + randomInt(3);
    for (int i = 0; i < count; i++) {
      FaultyNetwork network = FaultyNetwork.to("memory://" + name, new Faults(random.nextLong()));
      SkewedTime clock =
          new SkewedTime(time, randomInt(9) - 4, Duration.ofMinutes(randomInt(7) - 3));
      clients.add(new SimulatedLatchClient(network, clock, time, i));
    }
    // Connect before enabling faults, because connecting is not retried.
    time.runDueTasks();
    clients.forEach(client -> configureFaults(client.network().faults()));
  }

  private void configureFaults(Faults faults) {
    if (withProbability(0.7)) {
      faults.delay(randomDuration(Duration.ofMillis(withProbability(0.6) ? 20 : 900)));
    }
    if (withProbability(0.7)) {
      faults.loseCalls(0.1, 0.1).loseOrDuplicateNotifications(0.2, 0.1).deliverAfterDisconnect(0.5);
    }
  }

  /** Runs the simulation, and returns the number of rounds that ended. */
  int run() {
    startRound(1);
    for (Duration at = Duration.ZERO;
        at.compareTo(FAULT_PHASE) < 0;
        at = at.plus(randomDuration(maxActionInterval()))) {
      SimulatedLatchClient client = randomClient();
      schedule(at, withProbability(0.15) ? () -> injectFault(client) : () -> await(client));
    }
    time.advance(FAULT_PHASE);
    recovering = true;
    clients.forEach(SimulatedLatchClient::clearFaults);
    time.advance(RECOVERY_PHASE);
    checkFinalState();
    return endedRounds;
  }

  private static Duration maxActionInterval() {
    return Duration.ofMillis(400);
  }

  private void startRound(int number) {
    SimulatedLatchClient roundStarter = randomClient();
    Round round = new Round(number, 1 + randomInt(4));
    trace(() -> roundStarter + " begins round " + number + " of " + round.count);
    track(
        roundStarter
            .setCount(round.count)
            .thenAccept(outcome -> {
              assertThat(outcome.changed()).as("round %s begun", number).isTrue();
              currentRound = round;
              for (int i = 0; i < round.count; i++) {
                schedule(randomDuration(Duration.ofSeconds(2)), () -> countDown(round));
              }
              awaitThenStartNextRound(roundStarter, round);
            }),
        "round " + number);
  }

  private void countDown(Round round) {
    SimulatedLatchClient client = randomClient();
    round.countDownsStarted++;
    trace(() ->
        client + " counts down " + round.number + " for the " + round.countDownsStarted + ". time");
    track(client.countDown(), "count-down in round " + round.number);
  }

  /** The client that started a round awaits it, and then schedules the next one. */
  private void awaitThenStartNextRound(SimulatedLatchClient roundStarter, Round round) {
    track(
        roundStarter
            .await()
            .handle((opened, failure) -> {
              if (failure != null) {
                checkFailure(failure);
                awaitThenStartNextRound(roundStarter, round);
                return false;
              }
              checkRoundComplete(round);
              endedRounds++;
              if (!recovering) {
                schedule(
                    randomDuration(Duration.ofMillis(200)), () -> startRound(round.number + 1));
              }
              return true;
            }),
        "round " + round.number + " awaited by its setter");
  }

  private void await(SimulatedLatchClient client) {
    Round activeRound = currentRound;
    trace(() ->
        client
            + " awaits"
            + (activeRound == null ? "" : ", active round is " + activeRound.number));
    if (withProbability(0.3)) {
      Duration wait = randomDuration(Duration.ofSeconds(4));
      track(
          client
              .await(wait)
              .handle((opened, failure) -> {
                if (failure != null) {
                  checkFailure(failure);
                } else if (opened && activeRound != null) {
                  checkRoundComplete(activeRound);
                }
                return true;
              }),
          "await for " + wait);
      return;
    }
    CompletableFuture<Void> awaited = client.await();
    track(
        awaited.thenRun(() -> {
          if (activeRound != null) {
            checkRoundComplete(activeRound);
          }
        }),
        "await without a limit");
    if (withProbability(0.2)) {
      schedule(randomDuration(Duration.ofSeconds(2)), () -> awaited.cancel(false));
    }
  }

  private void checkRoundComplete(Round round) {
    trace(() -> "opened, round " + round.number);
    if (round.countDownsStarted < round.count) {
      throw new AssertionError(
          "Opened after "
              + round.countDownsStarted
              + " of "
              + round.count
              + " in round "
              + round.number);
    }
  }

  private static void checkFailure(Throwable failure) {
    assertThat(failure).isInstanceOf(StoreUnavailableException.class);
  }

  private void injectFault(SimulatedLatchClient client) {
    int kind = randomInt(4);
    if (kind < 2) {
      Duration outage = randomDuration(SimulatedLatchClient.TTL.multipliedBy(2));
      trace(() -> client + " is disconnected for " + outage);
      client.network().store().disconnect(outage);
    } else if (kind == 2) {
      trace(() -> client + " loses its session");
      client.network().store().sessions().forEach(session -> storeState.endSession(session.id()));
    } else {
      trace(() -> client + " reconnects to a restarted store");
      client.network().store().loseData(1);
    }
  }

  private void checkFinalState() {
    clients.forEach(each -> assertThat(each.network().store().violations()).isEmpty());
    futures.forEach((future, action) -> assertThat(future).as(action).isDone());
    assertThat(storeState.awaiting(LATCH)).as("latch waiters in the store").isZero();
    assertThat(storeState.resources()).as("latches left in the store").isEmpty();
    List<Thread> closing = clients.stream().map(each -> new Thread(each.client()::close)).toList();
    closing.forEach(Thread::start);
    // Closing blocks, so it runs on separate threads. It needs no virtual time to pass.
    while (closing.stream().anyMatch(Thread::isAlive)) {
      time.runDueTasks();
      LockSupport.parkNanos(100_000);
    }
    time.advance(Duration.ofSeconds(1));
    assertThat(storeState.sessions()).as("sessions left").isEmpty();
    assertThat(time.pending()).as("timers left").isZero();
  }

  void close() {
    clients.forEach(each -> each.network().close());
    storeState.close();
  }

  private SimulatedLatchClient randomClient() {
    return clients.get(randomInt(clients.size()));
  }

  private void track(CompletableFuture<?> future, String action) {
    futures.put(future, action);
    var _ =
        future.whenComplete((done, failure) -> {
          if (failure != null && failure.getCause() instanceof AssertionError violation) {
            schedule(
                Duration.ZERO,
                () -> {
                  throw violation;
                });
          }
        });
  }

  private void schedule(Duration delay, Runnable action) {
    var _ = time.schedule(action, delay.toNanos());
  }

  private void trace(Supplier<String> event) {
    if (verbose) {
      System.out.printf("%12.6f %s%n", time.elapsedNanos() / 1e9, event.get());
    }
  }

  private boolean withProbability(double probability) {
    return random.nextDouble() < probability;
  }

  private int randomInt(int bound) {
    return random.nextInt(bound);
  }

  /** Returns a random duration up to a bound, biased towards short ones. */
  private Duration randomDuration(Duration bound) {
    double fraction = random.nextDouble();
    return Duration.ofNanos((long) (bound.toNanos() * fraction * fraction));
  }
}
