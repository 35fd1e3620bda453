package dev.holdfast.verification.scenario;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/**
 * A client in a child process, which reads lines of the form {@code THREAD COMMAND LOCK ARGUMENTS}
 * from standard input: the name of the thread to run on, a command from {@link #run}, the lock name
 * and any further arguments. Durations are in milliseconds. A lock name with the suffix {@code
 * !fair} selects the fair lock.
 *
 * <p>Each thread runs its commands in order, and replies {@code THREAD COMMAND RESULT} or {@code
 * THREAD COMMAND failed EXCEPTION MESSAGE}. Most results end with a monotonic timestamp.
 */
public final class RemoteMain {

  private static final String FAIR_SUFFIX = "!fair";

  private final LockClient client;
  private final Map<String, ExecutorService> threads = new ConcurrentHashMap<>();
  private final Map<String, Lease> leases = new ConcurrentHashMap<>();
  private final RemoteSharedCommands sharedCommands;
  private final AtomicInteger clientLossEvents = new AtomicInteger();
  private final AtomicInteger leaseLossEvents = new AtomicInteger();

  private RemoteMain(String uri, Duration ttl, String name) {
    this.client =
        LockClient.builder(uri)
            .sessionTtl(ttl)
            .clientName(name)
            .shutdownGrace(Duration.ZERO)
            .listener(
                new LockListener() {
                  @Override
                  public void onLost(
                      LockKind kind,
                      String lock,
                      long fencingToken,
                      Duration held,
                      LossReason reason) {
                    clientLossEvents.incrementAndGet();
                  }
                })
            .connect();
    this.sharedCommands = new RemoteSharedCommands(client);
  }

  public static void main(String[] arguments) throws IOException {
    RemoteMain main =
        new RemoteMain(arguments[0], Duration.ofMillis(Long.parseLong(arguments[1])), arguments[2]);
    System.out.println("ready");
    try (BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8))) {
      @Nullable String line = in.readLine();
      while (line != null) {
        main.dispatch(List.of(line.split(" ", -1)));
        line = in.readLine();
      }
    }
    System.exit(0);
  }

  private void dispatch(List<String> fields) {
    String thread = fields.get(0);
    threads
        .computeIfAbsent(
            thread,
            name ->
                Executors.newSingleThreadExecutor(task -> {
                  Thread created = new Thread(task, name);
                  created.setDaemon(true);
                  return created;
                }))
        .execute(() -> runAndReply(thread, fields.subList(1, fields.size())));
  }

  private void runAndReply(String thread, List<String> fields) {
    String result;
    try {
      result = run(fields.get(0), fields.subList(1, fields.size()));
    } catch (InterruptedException | RuntimeException | Error e) {
      result = "failed " + e.getClass().getSimpleName() + " " + e.getMessage();
    }
    System.out.println(thread + " " + fields.get(0) + " " + result);
  }

  private String run(String command, List<String> fields) throws InterruptedException {
    return switch (command) {
      case "lock" -> {
        lock(fields).lock();
        yield now();
      }
      case "unlock" -> {
        lock(fields).unlock();
        yield now();
      }
      case "tryLock" -> lock(fields).tryLock(millis(fields, 1)) + " " + now();
      case "tryLockLease" ->
          lock(fields).tryLock(millis(fields, 1), millis(fields, 2)) + " " + now();
      case "acquire" -> {
        Lease lease = lock(fields).acquire(millis(fields, 1));
        lease.onLost(leaseLossEvents::incrementAndGet);
        leases.put(fields.get(0), lease);
        yield lease.fencingToken() + " " + now();
      }
      case "close" -> {
        lease(fields).close();
        yield now();
      }
      case "isHeld" ->
          Optional.ofNullable(leases.get(fields.get(0)))
                  .map(Lease::isHeld)
                  .orElseGet(() -> lock(fields).isHeldByCurrentThread())
              + " "
              + now();
      case "losses" -> clientLossEvents.get() + " " + leaseLossEvents.get();
      case "serve" -> {
        // Acquires the lock, holds it for the given time and releases it.
        DistributedLock lock = lock(fields);
        lock.lock();
        try {
          String acquiredAt = now();
          LockSupport.parkNanos(millis(fields, 1).toNanos());
          yield acquiredAt;
        } finally {
          lock.unlock();
        }
      }
      case "abandon" -> {
        // A thread acquires the lock and ends without unlocking.
        Thread owner = new Thread(() -> lock(fields).lock(), "abandoning-owner");
        owner.start();
        owner.join();
        yield now();
      }
      case "countDown" -> {
        client.countDownLatch(fields.get(0)).countDown();
        yield now();
      }
      case "latchAwait" ->
          client.countDownLatch(fields.get(0)).await(millis(fields, 1)) + " " + now();
      case "closeClient" -> {
        client.close();
        yield now();
      }
      default -> sharedCommands.run(command, fields);
    };
  }

  private DistributedLock lock(List<String> fields) {
    String name = fields.get(0);
    return name.endsWith(FAIR_SUFFIX)
        ? client.fairLock(name.substring(0, name.length() - FAIR_SUFFIX.length()))
        : client.lock(name);
  }

  private Lease lease(List<String> fields) {
    Lease lease = leases.get(fields.get(0));
    if (lease == null) {
      throw new IllegalArgumentException("No lease of " + fields.get(0));
    }
    return lease;
  }

  private static Duration millis(List<String> fields, int index) {
    return Duration.ofMillis(Long.parseLong(fields.get(index)));
  }

  private static String now() {
    return Long.toString(System.nanoTime());
  }
}
