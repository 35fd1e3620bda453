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
 * Decides which network faults occur between clients and a store. Faults scripted with {@link
 * #injectNext} take precedence. Other calls fail at random, with probabilities that are initially
 * zero. A notification is a message that the store pushes to a client. Thread-safe.
 */
public final class Faults {

  private final ReentrantLock mutex = new ReentrantLock();

  // Guarded by the mutex.
  private final Random random;
  private final Map<CallType, Queue<DeliveryFault>> scriptedFaults = new EnumMap<>(CallType.class);
  private final Map<CallType, Integer> callCounts = new EnumMap<>(CallType.class);
  private double requestLossRate;
  private double responseLossRate;
  private double notificationLossRate;
  private double notificationDuplicationRate;
  private double deliveryAfterDisconnectRate;
  private Duration maxDelay = Duration.ZERO;
  private @Nullable Predicate<CallType> dropFilter;

  /**
   * Creates a fault source.
   *
   * @param seed the seed for all random decisions
   */
  public Faults(long seed) {
    this.random = new Random(seed);
  }

  /**
   * Creates a fault source for tests that script their faults.
   *
   * @return a source whose probabilities are all zero
   */
  public static Faults scriptedOnly() {
    return new Faults(0);
  }

  /**
   * Drops requests and responses at random.
   *
   * @param requestLoss the probability of losing a request, from 0 to 1
   * @param responseLoss the probability of losing a response, from 0 to 1
   * @return this
   */
  public Faults loseCalls(double requestLoss, double responseLoss) {
    withMutex(() -> {
      requestLossRate = requestLoss;
      responseLossRate = responseLoss;
    });
    return this;
  }

  /**
   * Drops or duplicates notifications at random.
   *
   * @param lossRate the probability that a notification is lost, from 0 to 1
   * @param duplicationRate the probability that a notification is delivered twice, from 0 to 1
   * @return this
   */
  public Faults loseOrDuplicateNotifications(double lossRate, double duplicationRate) {
    withMutex(() -> {
      notificationLossRate = lossRate;
      notificationDuplicationRate = duplicationRate;
    });
    return this;
  }

  /**
   * Adds random latency to all traffic.
   *
   * @param max the maximum one-way latency
   * @return this
   */
  public Faults delay(Duration max) {
    withMutex(() -> maxDelay = max);
    return this;
  }

  /**
   * Lets a call reach the store even though its connection broke while the call was in flight. Such
   * a call can arrive only until the client reconnects.
   *
   * @param probability the probability for each call, from 0 to 1
   * @return this
   */
  public Faults deliverAfterDisconnect(double probability) {
    withMutex(() -> deliveryAfterDisconnectRate = probability);
    return this;
  }

  /**
   * Drops all calls of some types until {@link #clear}.
   *
   * @param filter selects the types
   */
  public void dropCalls(Predicate<CallType> filter) {
    withMutex(() -> dropFilter = filter);
  }

  /**
   * Scripts the fault for the next call of a type. Repeated invocations apply to successive calls.
   *
   * @param call the call type
   * @param fault the fault
   */
  public void injectNext(CallType call, DeliveryFault fault) {
    withMutex(() -> scriptedFaults.computeIfAbsent(call, type -> new ArrayDeque<>()).add(fault));
  }

  /** Removes all scripted and random faults. */
  public void clear() {
    withMutex(() -> {
      scriptedFaults.clear();
      dropFilter = null;
      requestLossRate = 0;
      responseLossRate = 0;
      notificationLossRate = 0;
      notificationDuplicationRate = 0;
      deliveryAfterDisconnectRate = 0;
      maxDelay = Duration.ZERO;
    });
  }

  /**
   * Counts calls.
   *
   * @param call the call type
   * @return the number sent so far, including lost ones
   */
  public int count(CallType call) {
    mutex.lock();
    try {
      return callCounts.getOrDefault(call, 0);
    } finally {
      mutex.unlock();
    }
  }

  /** Counts a call and chooses its fault. */
  DeliveryFault chooseCallFault(CallType call) {
    mutex.lock();
    try {
      callCounts.merge(call, 1, Integer::sum);
      Queue<DeliveryFault> script = scriptedFaults.get(call);
      DeliveryFault next = script == null ? null : script.poll();
      if (next != null) {
        return next;
      }
      if (dropFilter != null && dropFilter.test(call)) {
        return DeliveryFault.REQUEST_LOST;
      }
      return new DeliveryFault(
          !randomChanceLocked(requestLossRate),
          !randomChanceLocked(responseLossRate),
          randomDelay(),
          randomDelay());
    } finally {
      mutex.unlock();
    }
  }

  /** Chooses how often and how late a notification is delivered. */
  NotificationDelivery chooseNotificationDelivery() {
    mutex.lock();
    try {
      return new NotificationDelivery(
          randomChanceLocked(notificationLossRate)
              ? 0
              : randomChanceLocked(notificationDuplicationRate) ? 2 : 1,
          randomDelay());
    } finally {
      mutex.unlock();
    }
  }

  /** Chooses whether a call that was in flight at a disconnect reaches the store. */
  boolean chooseDeliveryAfterDisconnect() {
    mutex.lock();
    try {
      return randomChanceLocked(deliveryAfterDisconnectRate);
    } finally {
      mutex.unlock();
    }
  }

  /** Returns true with the given probability. */
  boolean randomChance(double probability) {
    mutex.lock();
    try {
      return randomChanceLocked(probability);
    } finally {
      mutex.unlock();
    }
  }

  record NotificationDelivery(int copies, Duration delay) {}

  private boolean randomChanceLocked(double probability) {
    return probability > 0 && random.nextDouble() < probability;
  }

  private Duration randomDelay() {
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
