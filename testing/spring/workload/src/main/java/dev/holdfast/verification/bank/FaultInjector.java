package dev.holdfast.verification.bank;

import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.bank.BankClient.Call;
import dev.holdfast.verification.bank.service.Breakpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.function.LongSupplier;
import java.util.stream.Stream;

/**
 * Injects one fault at a time into a service instance (the victim), and checks what the healthy
 * instances do while the fault lasts.
 *
 * <p>A fault with a breakpoint first stalls some of the victim's money transfers at that point of
 * their transactions. Once the victim's lock session has had time to expire, a healthy instance
 * receives a <i>successor</i> for each stalled transfer: another transfer from the same account.
 * Each instance must also keep serving its <i>private</i> accounts, which no other instance uses.
 */
final class FaultInjector {

  /** What the successor transfers must achieve while the fault lasts. */
  private enum Expectation {
    /** They must commit. */
    COMMIT,
    /** They must get a response, which may be a failure. */
    RESPONSE,
    /**
     * No requirement: the victim may have locked the account rows, and Holdfast does not limit the
     * wait for those rows.
     */
    NONE
  }

  /** An instance counts as serving once it has acknowledged this many transfers. */
  private static final int MIN_SERVED = 3;

  private final BankOptions options;
  private final BankClient client;
  private final LoadGenerator load;
  private final List<ServiceInstance> instances;
  private final Random random;
  private final List<String> violations;

  FaultInjector(
      BankOptions options,
      BankClient client,
      LoadGenerator load,
      List<ServiceInstance> instances,
      Random random,
      List<String> violations) {
    this.options = options;
    this.client = client;
    this.load = load;
    this.instances = instances;
    this.random = random;
    this.violations = violations;
  }

  /** Injects the fault, ends it, awaits recovery, and returns a line about what happened. */
  String inject(Fault fault) {
    ServiceInstance victim = instances.get(random.nextInt(instances.size()));
    List<ServiceInstance> healthy = instances.stream().filter(other -> other != victim).toList();
    ServiceInstance successorInstance = healthy.get(random.nextInt(healthy.size()));
    Duration expiryWait = options.ttl.multipliedBy(random.nextInt(110, 150)).dividedBy(100);
    String description = fault + " of " + victim;

    List<Call> stalled = stall(victim, fault.breakpoint, description);
    begin(fault, victim);
    long acknowledgedBefore = privateAcknowledgedCount(healthy);
    Poll.sleep(expiryWait);
    List<Call> successors =
        runSuccessors(successorInstance, stalled.size(), expectation(fault), description);
    // Check progress after the successors have started, because the locks and connections that
    // they hold could block the other accounts.
    for (ServiceInstance instance : healthy) {
      requireServing(
          () -> load.privateAcknowledged(instance),
          instance + " did not serve other accounts during the " + description);
    }
    long served = privateAcknowledgedCount(healthy) - acknowledgedBefore;
    String successorsDuringFault = successors.toString();
    end(fault, victim);

    if (!Poll.eventually(
        () -> Stream.concat(stalled.stream(), successors.stream()).allMatch(Call::isDone))) {
      violations.add("BLOCKED: transfers still wait after the " + description);
    }
    requireAllServing("after the " + description);
    return "%s: stalled %s, successors %s, %s served on other accounts"
        .formatted(description, stalled, successorsDuringFault, served);
  }

  void requireAllServing(String when) {
    for (ServiceInstance instance : instances) {
      requireServing(() -> load.privateAcknowledged(instance), instance + " did not serve " + when);
    }
    requireServing(load::sharedAcknowledged, "the shared accounts were not served " + when);
  }

  private void requireServing(LongSupplier acknowledged, String violation) {
    long target = acknowledged.getAsLong() + MIN_SERVED;
    // One violation ends the run; waiting for more would only prolong the fault.
    if (violations.isEmpty() && !Poll.eventually(() -> acknowledged.getAsLong() >= target)) {
      violations.add("BLOCKED: " + violation);
    }
  }

  private long privateAcknowledgedCount(List<ServiceInstance> selected) {
    return selected.stream().mapToLong(load::privateAcknowledged).sum();
  }

  private List<Call> stall(ServiceInstance victim, Breakpoint breakpoint, String description) {
    List<Call> calls = new ArrayList<>();
    int count = breakpoint == Breakpoint.NONE ? 0 : options.stalled;
    for (int i = 0; i < count; i++) {
      calls.add(stalledTransfer(victim, i, breakpoint));
    }
    boolean reached =
        Poll.eventually(() -> {
          // Resend a transfer that failed before its breakpoint, for example on a connection
          // that was cut earlier.
          for (int i = 0; i < count; i++) {
            if (calls.get(i).isDone()) {
              calls.set(i, stalledTransfer(victim, i, breakpoint));
            }
          }
          return calls.stream().allMatch(call -> victim.isAtBreakpoint(call.id()));
        });
    if (!reached) {
      // The transfers never reached their breakpoint, so this fault tests nothing.
      violations.add("VACUOUS: the " + description + " missed its transactions");
    }
    return calls;
  }

  private Call stalledTransfer(ServiceInstance victim, int index, Breakpoint breakpoint) {
    int payer = Accounts.firstForStalledTransfer(index);
    return client.transfer(victim, payer, payer + 1, 10, breakpoint);
  }

  /**
   * Sends a successor transfer. Its payee differs from the stalled transfer's, so that a lost
   * update changes the total balance and further lost updates cannot cancel it out.
   */
  private Call successor(ServiceInstance successorInstance, int index) {
    int payer = Accounts.firstForStalledTransfer(index);
    return client.transfer(successorInstance, payer, payer + 2, 1, Breakpoint.NONE);
  }

  private Expectation expectation(Fault fault) {
    boolean idleTimeout = options.endsIdleTransactions();
    return switch (fault) {
      case PAUSE_BEFORE_FLUSH, REDIS_CUT, KILL, LOST_COMMIT_REPLY -> Expectation.COMMIT;
      case PAUSE_AFTER_FLUSH -> idleTimeout ? Expectation.COMMIT : Expectation.NONE;
      case PAUSE_BEFORE_COMMIT -> {
        if (options.unfenced) {
          yield Expectation.NONE;
        }
        yield idleTimeout ? Expectation.COMMIT : Expectation.RESPONSE;
      }
      case PAUSE, DATABASE_CUT -> Expectation.NONE;
    };
  }

  private List<Call> runSuccessors(
      ServiceInstance successorInstance, int count, Expectation expectation, String description) {
    List<Call> calls = new ArrayList<>();
    for (int i = 0; i < count; i++) {
      calls.add(successor(successorInstance, i));
    }
    boolean expectationMet =
        Poll.within(
            expectation == Expectation.NONE ? ServiceInstance.LOCK_WAIT : Poll.TIMEOUT,
            () -> {
              if (expectation != Expectation.COMMIT) {
                return calls.stream().allMatch(Call::isDone);
              }
              for (int i = 0; i < count; i++) {
                // Resend a successor that failed, until one commits.
                if (calls.get(i).isDone() && !calls.get(i).isAcknowledged()) {
                  calls.set(i, successor(successorInstance, i));
                }
              }
              return calls.stream().allMatch(Call::isAcknowledged);
            });
    if (!expectationMet && expectation != Expectation.NONE) {
      String verb = expectation == Expectation.COMMIT ? "commit" : "end";
      violations.add(
          "BLOCKED: successors did not " + verb + " during the " + description + ": " + calls);
    }
    return calls;
  }

  private void begin(Fault fault, ServiceInstance victim) {
    switch (fault) {
      case PAUSE, PAUSE_BEFORE_FLUSH, PAUSE_AFTER_FLUSH, PAUSE_BEFORE_COMMIT -> victim.pause();
      case KILL -> victim.kill();
      case REDIS_CUT -> victim.storeProxy.blackHole();
      case DATABASE_CUT -> {
        victim.databaseProxy.blackHole();
        victim.resumeTransfersUpTo(client.lastId());
      }
      case LOST_COMMIT_REPLY -> {
        victim.databaseProxy.blackHole(Direction.TO_CLIENT);
        victim.storeProxy.blackHole();
        victim.resumeTransfersUpTo(client.lastId());
      }
    }
  }

  private void end(Fault fault, ServiceInstance victim) {
    switch (fault) {
      case PAUSE, PAUSE_BEFORE_FLUSH, PAUSE_AFTER_FLUSH, PAUSE_BEFORE_COMMIT -> {
        victim.resumeTransfersUpTo(client.lastId());
        victim.resume();
      }
      case KILL -> victim.restart();
      case REDIS_CUT -> {
        victim.resumeTransfersUpTo(client.lastId());
        reconnect(victim.storeProxy, random.nextBoolean());
      }
      case DATABASE_CUT -> reconnect(victim.databaseProxy, random.nextBoolean());
      case LOST_COMMIT_REPLY -> {
        reconnect(victim.databaseProxy, /* reset= */ true);
        reconnect(victim.storeProxy, /* reset= */ false);
      }
    }
  }

  /**
   * Restores the proxy. Without a reset, the bytes that it buffered during the fault are delivered
   * late.
   */
  private static void reconnect(TcpProxy proxy, boolean reset) {
    if (reset) {
      proxy.reset();
    }
    proxy.restore();
  }
}
