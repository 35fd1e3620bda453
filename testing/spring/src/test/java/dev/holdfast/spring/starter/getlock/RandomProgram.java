package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.springframework.transaction.support.TransactionSynchronizationManager.registerSynchronization;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.UUID;
import java.util.stream.Stream;
import org.springframework.transaction.support.TransactionSynchronization;

/**
 * One request of random steps, which would be correct if it never lost a lock. It sells a product
 * only under that product's lock. Confined to one thread.
 */
public final class RandomProgram {

  private static final int MAX_NESTING = 5;
  private static final long WAIT_MILLIS = 50;
  private static final long SHORT_LEASE_MILLIS = 60;

  /** What a program needs from its test. */
  public interface World {
    void onCommitted(String product);

    /** Lets another instance sell the product, after a revocation or the end of the lease time. */
    void overtake(String product, boolean revoke);
  }

  /** The program's own reason to roll back. */
  public static final class Cancelled extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** A fenced call has no lock to unlock. */
  private record Hold(List<String> products, HoldfastLock lock, boolean expires) {}

  private final Shop shop;
  private final HoldfastTemplate holdfast;
  private final List<String> products;
  private final World world;
  private final Random random;
  private final List<Hold> holds = new ArrayList<>();
  private final StringBuilder trace = new StringBuilder();

  /**
   * The number of open transactions at which each product is sold. An inner transaction would wait
   * for the row of an outer one, or leave it with an old snapshot or entity.
   */
  private final Map<String, Integer> levels = new HashMap<>();

  private int transactions;
  private int nesting;
  private boolean fencesCalls = true;

  public RandomProgram(Shop shop, List<String> products, World world, long seed) {
    this.shop = shop;
    this.holdfast = shop.holdfast;
    this.products = products;
    this.world = world;
    this.random = new Random(seed);
  }

  /** Makes each call a plain one of the template, which needs no setting or bean. */
  public RandomProgram withPlainCalls() {
    fencesCalls = false;
    return this;
  }

  public void run(boolean mayOpenAView) {
    if (mayOpenAView && random.nextBoolean()) {
      trace.append("view ");
      shop.openInView(() -> {
        products.forEach(shop::read);
        steps();
      });
    } else {
      steps();
    }
  }

  private void steps() {
    nesting++;
    trace.append("{ ");
    try {
      for (int i = 1 + random.nextInt(3); i > 0; i--) {
        step();
      }
    } finally {
      trace.append("} ");
      nesting--;
    }
  }

  private void step() {
    int choice = random.nextInt(100);
    if (nesting >= MAX_NESTING || (choice < 45 && !holds.isEmpty())) {
      sell();
    } else if (choice < 58) {
      if (holds.isEmpty() && choice < 15) {
        transaction(false);
      } else {
        lock();
      }
    } else if (choice < 72) {
      transaction(false);
    } else if (choice < 78) {
      transaction(true);
    } else if (choice < 86) {
      call();
    } else if (choice < 92) {
      unlockEarly();
    } else if (choice < 98) {
      ignoreFailure();
    } else {
      trace.append("cancel ");
      throw new Cancelled();
    }
  }

  private void sell() {
    if (holds.isEmpty()) {
      return;
    }
    Hold hold = pick(holds);
    String id = pick(hold.products);
    if (levels.computeIfAbsent(id, it -> transactions) != transactions) {
      return;
    }
    boolean overtaken = random.nextInt(hold.expires ? 3 : 12) == 0;
    trace.append(overtaken ? "sellOvertaken" : "sell").append(numbers(List.of(id)));
    shop.sell(
        id,
        () -> {
          if (overtaken) {
            world.overtake(id, !hold.expires);
          }
        });
    if (transactions == 0) {
      world.onCommitted(id);
      return;
    }
    registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            world.onCommitted(id);
          }
        });
  }

  private void lock() {
    String id = pick(products);
    String kind = pick(List.of("lock", "lock", "fair", "write", "multi"));
    List<String> names =
        kind.equals("multi") ? Stream.of(id, pick(products)).distinct().toList() : List.of(id);
    HoldfastLock lock =
        shop.ported(
            switch (kind) {
              case "fair" -> holdfast.getFairLock(id);
              case "write" -> holdfast.getReadWriteLock(id).writeLock();
              case "multi" ->
                  holdfast.getMultiLock(
                      names.stream().map(holdfast::getLock).toArray(HoldfastLock[]::new));
              default -> holdfast.getLock(id);
            });
    Hold hold = new Hold(names, lock, random.nextInt(8) == 0);
    trace.append(kind).append(hold.expires ? "Briefly" : "").append(numbers(names));
    Shop.run(() -> {
      if (lock.tryLock(WAIT_MILLIS, hold.expires ? SHORT_LEASE_MILLIS : -1, MILLISECONDS)) {
        stepsUnder(hold);
      }
    });
  }

  private void stepsUnder(Hold hold) {
    holds.add(hold);
    try {
      steps();
    } finally {
      end(hold);
    }
  }

  /** Ends any hold, also one that encloses other holds or transactions. */
  private void unlockEarly() {
    List<Hold> locks = holds.stream().filter(it -> it.lock != null).toList();
    if (!locks.isEmpty()) {
      Hold hold = pick(locks);
      trace.append("unlock").append(numbers(hold.products));
      end(hold);
    }
  }

  @SuppressWarnings("ReferenceEquality") // A reentry may equal the hold around it.
  private void end(Hold hold) {
    if (holds.removeIf(it -> it == hold)
        && hold.lock != null
        && hold.lock.isHeldByCurrentThread()) {
      hold.lock.unlock();
    }
  }

  private void transaction(boolean requiresNew) {
    trace.append(requiresNew ? "requiresNew " : "transaction ");
    if (requiresNew) {
      shop.requiresNew(() -> stepsAt(transactions + 1));
    } else {
      shop.transaction(() -> stepsAt(Math.max(1, transactions)));
    }
  }

  private void stepsAt(int level) {
    int outer = transactions;
    transactions = level;
    try {
      steps();
    } finally {
      transactions = outer;
    }
  }

  private void call() {
    int kind = random.nextInt(4);
    if (kind < 2 || !fencesCalls) {
      String id = pick(products);
      trace.append("template").append(numbers(List.of(id)));
      var call = holdfast.lock(id).waitFor(Duration.ofMillis(WAIT_MILLIS));
      (fencesCalls ? call.release(Locked.Release.AFTER_TRANSACTION).fenced() : call)
          .run(() -> stepsUnder(new Hold(List.of(id), null, false)));
      return;
    }
    // These methods wait for a minute, so they get a name that no other thread can hold.
    boolean reenter = !holds.isEmpty() && random.nextBoolean();
    String name = reenter ? pick(pick(holds).products) : UUID.randomUUID().toString();
    // A fenced method is refused if it would release its lock before its caller's commit.
    boolean fenced = kind == 3 && (reenter || transactions == 0);
    trace.append(fenced ? "@Locked(fenced)" : "@Locked").append(numbers(List.of(name)));
    if (fenced) {
      shop.bean(Shop.Methods.class).fenced(name, () -> stepsAt(Math.max(1, transactions)));
    } else {
      shop.bean(Shop.Methods.class).locked(name, this::steps);
    }
  }

  /** Not an SQL error, after which the database may have ended the transaction by itself. */
  private void ignoreFailure() {
    trace.append("try ");
    try {
      steps();
    } catch (Cancelled | HoldfastException | LockLostException | LockedDeclarationException e) {
      trace.append("caught(").append(e.getClass().getSimpleName()).append(") ");
    }
  }

  private <T> T pick(List<T> choices) {
    return choices.get(random.nextInt(choices.size()));
  }

  private String numbers(List<String> ids) {
    return ids.stream().map(products::indexOf).toList() + " ";
  }

  /** The steps so far. */
  @Override
  public String toString() {
    return trace.toString();
  }
}
