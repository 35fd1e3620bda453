package dev.holdfast.verification.bank;

import dev.holdfast.verification.bank.service.Breakpoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;

/**
 * The background traffic of the bank chaos test: client threads that each send one money transfer
 * at a time. For each service instance, one thread uses two accounts private to that instance, and
 * the others use the accounts that all instances share.
 */
final class LoadGenerator implements AutoCloseable {

  private final BankClient client;
  private final Duration meanIdleTime;
  private final List<Thread> threads = new ArrayList<>();
  private final AtomicLong sharedAcknowledged = new AtomicLong();
  private final List<AtomicLong> privateAcknowledged;
  private final AtomicInteger inFlight = new AtomicInteger();
  private volatile boolean suspended;
  private volatile boolean closed;

  LoadGenerator(
      BankOptions options, BankClient client, List<ServiceInstance> instances, Random seeds) {
    this.client = client;
    this.meanIdleTime = options.pace;
    this.privateAcknowledged = Stream.generate(AtomicLong::new).limit(instances.size()).toList();
    for (ServiceInstance instance : instances) {
      AtomicLong acknowledged = privateAcknowledged.get(instance.index);
      start(instance, Accounts.firstPrivateTo(instance.index), 2, acknowledged, seeds.nextLong());
      for (int i = 0; i < options.threads; i++) {
        start(instance, 0, Accounts.SHARED_COUNT, sharedAcknowledged, seeds.nextLong());
      }
    }
  }

  private void start(
      ServiceInstance instance,
      int firstAccount,
      int accountCount,
      AtomicLong acknowledged,
      long seed) {
    Thread thread =
        new Thread(
            () -> run(instance, firstAccount, accountCount, acknowledged, new Random(seed)),
            "client-" + threads.size());
    thread.setDaemon(true);
    threads.add(thread);
    thread.start();
  }

  private void run(
      ServiceInstance instance,
      int firstAccount,
      int accountCount,
      AtomicLong acknowledged,
      Random random) {
    while (!closed) {
      Poll.sleep(Duration.ofMillis(random.nextLong(2 * meanIdleTime.toMillis() + 1)));
      int payer = random.nextInt(accountCount);
      int payee = (payer + random.nextInt(1, accountCount)) % accountCount;
      int amount = random.nextInt(1, 1000);
      // Increment before reading the suspended flag, so that suspend() cannot miss this request.
      inFlight.incrementAndGet();
      if (!suspended && instance.uri("/").isPresent()) {
        BankClient.Call call =
            client.transfer(
                instance, firstAccount + payer, firstAccount + payee, amount, Breakpoint.NONE);
        if (call.outcome().join().isAcknowledged()) {
          acknowledged.incrementAndGet();
        }
      }
      inFlight.decrementAndGet();
    }
  }

  long sharedAcknowledged() {
    return sharedAcknowledged.get();
  }

  long privateAcknowledged(ServiceInstance instance) {
    return privateAcknowledged.get(instance.index).get();
  }

  /** Stops sending, and returns whether all requests in flight have ended. */
  boolean suspend() {
    suspended = true;
    return Poll.eventually(() -> inFlight.get() == 0);
  }

  void resume() {
    suspended = false;
  }

  /** A thread that still waits for a response ends when its instance is closed. */
  @Override
  public void close() {
    suspended = true;
    closed = true;
  }
}
