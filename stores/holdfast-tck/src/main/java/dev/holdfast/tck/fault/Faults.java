package dev.holdfast.tck.fault;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.EnumMap;
import java.util.Map;
import java.util.Queue;
import java.util.Random;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides what goes wrong between clients and a store: what was ordered for the next calls of a
 * kind, otherwise by chance. Without orders and with all chances at zero nothing does. Thread-safe.
 */
public final class Faults {

  private final ReentrantLock mutex = new ReentrantLock();

  // All guarded by the guard.
  private final Random random;
  private final Map<CallType, Queue<DeliveryFault>> scripted = new EnumMap<>(CallType.class);
  private final Map<CallType, Integer> counts = new EnumMap<>(CallType.class);
  private double requestLossRate;
  private double responseLossRate;
  private double messageLossRate;
  private double messageDuplicationRate;
  private double lateArrivalRate;
  private Duration maxDelay = Duration.ZERO;
  private @Nullable Predicate<CallType> dropped;

  /**
   * Makes a source of faults.
   *
   * @param seed decides everything that is left to chance
   */
  public Faults(long seed) {
    this.random = new Random(seed);
  }

  /**
   * Makes a source of faults that come only when ordered.
   *
   * @return a source without chances
   */
  public static Faults scriptedOnly() {
    return new Faults(0);
  }

  /**
   * Lets single calls and answers get lost.
   *
   * @param call how likely a call is lost, from 0 to 1
   * @param responseLoss how likely an answer is lost, from 0 to 1
   * @return this
   */
  public Faults loseCalls(double call, double responseLoss) {
    withMutex(
        () -> {
          requestLossRate = call;
          responseLossRate = responseLoss;
        });
    return this;
  }

  /**
   * Lets messages get lost or come twice.
   *
   * @param lost how likely a message is lost, from 0 to 1
   * @param duplicated how likely it comes twice, from 0 to 1
   * @return this
   */
  public Faults loseOrDuplicateMessages(double lost, double duplicated) {
    withMutex(
        () -> {
          messageLossRate = lost;
          messageDuplicationRate = duplicated;
        });
    return this;
  }

  /**
   * Lets everything take time.
   *
   * @param max the longest way in one direction
   * @return this
   */
  public Faults delay(Duration max) {
    withMutex(() -> maxDelay = max);
    return this;
  }

  /**
   * Lets calls that were on their way when the connection broke arrive all the same, before the
   * next connection is there.
   *
   * @param probability how likely, from 0 to 1
   * @return this
   */
  public Faults arriveLate(double probability) {
    withMutex(() -> lateArrivalRate = probability);
    return this;
  }

  /**
   * Swallows all calls of some kinds until {@link #clear}.
   *
   * @param filter the kinds
   */
  public void dropCalls(Predicate<CallType> filter) {
    withMutex(() -> dropped = filter);
  }

  /**
   * Orders the fate of the next call of a kind; orders queue up.
   *
   * @param call the kind
   * @param fault its fate
   */
  public void injectNext(CallType call, DeliveryFault fault) {
    withMutex(() -> scripted.computeIfAbsent(call, kind -> new ArrayDeque<>()).add(fault));
  }

  /** Ends all faults: no chances, no orders. */
  public void clear() {
    withMutex(
        () -> {
          scripted.clear();
          dropped = null;
          requestLossRate = 0;
          responseLossRate = 0;
          messageLossRate = 0;
          messageDuplicationRate = 0;
          lateArrivalRate = 0;
          maxDelay = Duration.ZERO;
        });
  }

  /**
   * Counts calls.
   *
   * @param call the kind
   * @return how many were made so far, lost ones included
   */
  public int count(CallType call) {
    mutex.lock();
    try {
      return counts.getOrDefault(call, 0);
    } finally {
      mutex.unlock();
    }
  }

  /** Decides about a call. */
  DeliveryFault forCall(CallType call) {
    mutex.lock();
    try {
      counts.merge(call, 1, Integer::sum);
      Queue<DeliveryFault> script = scripted.get(call);
      DeliveryFault next = script == null ? null : script.poll();
      if (next != null) {
        return next;
      }
      if (dropped != null && dropped.test(call)) {
        return DeliveryFault.REQUEST_LOST;
      }
      return new DeliveryFault(!draw(requestLossRate), !draw(responseLossRate), delay(), delay());
    } finally {
      mutex.unlock();
    }
  }

  /** Decides how often and how late a message arrives. */
  MessageDelivery forMessage() {
    mutex.lock();
    try {
      return new MessageDelivery(
          draw(messageLossRate) ? 0 : draw(messageDuplicationRate) ? 2 : 1, delay());
    } finally {
      mutex.unlock();
    }
  }

  /** Decides whether a call that a broken connection left behind arrives. */
  boolean arrivesLate() {
    mutex.lock();
    try {
      return draw(lateArrivalRate);
    } finally {
      mutex.unlock();
    }
  }

  /** Decides something else by chance. */
  boolean happens(double probability) {
    mutex.lock();
    try {
      return draw(probability);
    } finally {
      mutex.unlock();
    }
  }

  /** What becomes of a message. */
  record MessageDelivery(int copies, Duration delay) {}

  private boolean draw(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  private Duration delay() {
    long max = maxDelay.toNanos();
    return max == 0 ? Duration.ZERO : Duration.ofNanos((long) (random.nextDouble() * max));
  }

  private void withMutex(Runnable change) {
    mutex.lock();
    try {
      change.run();
    } finally {
      mutex.unlock();
    }
  }
}
