package dev.holdfast.verification.overload;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.verification.chaos.ProxyNetwork;
import dev.holdfast.verification.load.Counts;
import dev.holdfast.verification.load.Deployment;
import dev.holdfast.verification.load.LoadStore;
import dev.holdfast.verification.load.MeasuredJvm;
import dev.holdfast.verification.overload.OverloadedApplication.Command;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Stream;

/**
 * A store, the {@link OverloadedApplication} behind proxies, and a second, competing client with a
 * direct connection. The application holds a "bystander" lease on a lock that the load never
 * touches; every command and wait checks that this lease is still held. Not thread-safe.
 */
final class OverloadFixture implements AutoCloseable {

  /**
   * The timeout of each wait. A healthy client on an idle machine needs less than a tenth of this
   * time.
   */
  static final Duration TIMEOUT = Duration.ofMinutes(3);

  private static final long EXCLUSION_CHECK_INTERVAL_NANOS = Duration.ofSeconds(1).toNanos();
  private static final int SHOWN_MAX = 20;

  private final Deque<Runnable> cleanup = new ArrayDeque<>();
  private final Deployment servers;
  private final ProxyNetwork network;
  private final LockClient otherClient;
  private final MeasuredJvm application;
  private final Set<String> idleKeys;
  private final long idleThreads;
  private Counts status = new Counts(Map.of());
  private long lastExclusionCheckNanos = System.nanoTime();

  OverloadFixture(LoadStore store) {
    try {
      servers = store.start();
      cleanup.push(servers::close);
      network = servers.createNetwork();
      cleanup.push(network::close);
      // The second client is not under test, so long timeouts keep a busy machine from making it
      // fail.
      otherClient =
          LockClient.connect(store.address(servers.uri(), "timeout=60s", "connectTimeout=60s"));
      cleanup.push(otherClient::close);
      ContendedPrimitive.prepare(store, otherClient);
      application =
          new MeasuredJvm(
              OverloadedApplication.class, network.translate(store.address(servers.uri())));
      cleanup.push(application::close);
      send(Command.STATUS);
      idleKeys = Set.copyOf(servers.keys().locks());
      idleThreads = application.threads().live();
    } catch (RuntimeException | Error e) {
      cleanup.forEach(Runnable::run);
      throw e;
    }
  }

  MeasuredJvm application() {
    return application;
  }

  /** Applies a fault to all of the application's connections. */
  void applyToProxies(Consumer<TcpProxy> fault) {
    network.forEach(fault);
  }

  /**
   * The peak thread count since the previous call, minus the thread count of the idle application.
   */
  long addedThreads() {
    return application.threads().peak() - idleThreads;
  }

  long commands() {
    return servers.commands();
  }

  long traffic(ToLongFunction<TcpProxy> counter) {
    return network.proxies().values().stream().mapToLong(counter).sum();
  }

  /**
   * Acquires a primitive with the second client, so that the application has to wait. Returns the
   * action that releases it.
   */
  Runnable holdWithOtherClient(ContendedPrimitive primitive) throws InterruptedException {
    return primitive.acquireAll(otherClient, TIMEOUT);
  }

  /** Returns the application's counts after the command. */
  Counts send(Command command, Object... arguments) {
    status = application.call(Stream.concat(Stream.of(command), Stream.of(arguments)).toArray());
    assertThat(status.get(OverloadedApplication.LOST))
        .as(() -> "lost leases; " + describe())
        .isZero();
    assertThat(status.get(OverloadedApplication.BYSTANDER_MILLIS))
        .as(() -> "validity of the bystander lease; " + describe())
        .isPositive();
    assertThat(status.get(OverloadedApplication.UNEXPECTED))
        .as(() -> "unexpected exceptions; " + describe())
        .isZero();
    if (System.nanoTime() - lastExclusionCheckNanos > EXCLUSION_CHECK_INTERVAL_NANOS) {
      assertOtherClientIsExcluded();
    }
    return status;
  }

  void assertOtherClientIsExcluded() {
    assertThat(otherClient.lock(OverloadedApplication.BYSTANDER).tryLock())
        .as(() -> "another client acquired the bystander's lock; " + describe())
        .isFalse();
    lastExclusionCheckNanos = System.nanoTime();
  }

  void await(String description, Predicate<Counts> condition) {
    Polling.until(
        TIMEOUT, () -> condition.test(send(Command.STATUS)), () -> description + "; " + describe());
  }

  /** Waits for a fixed time, and keeps checking the bystander lease. */
  void waitFor(Duration time) {
    long end = System.nanoTime() + time.toNanos();
    await("time to pass", counts -> System.nanoTime() - end > 0);
  }

  void awaitOutcomes() {
    await(
        "every request to be served or refused",
        counts -> counts.get(OverloadedApplication.PENDING) == 0);
  }

  /**
   * Waits until a new acquisition succeeds, which proves that all earlier requests have been sent.
   */
  void awaitNewAcquisition() {
    long before = send(Command.STATUS).get(OverloadedApplication.PROBES_SERVED);
    await(
        "a new acquisition",
        counts -> {
          if (counts.get(OverloadedApplication.PROBES_PENDING) > 0) {
            return false;
          }
          // Queries the status again: the counts are not read atomically, so the previous reply may
          // lack a probe that has just completed.
          if (send(Command.STATUS).get(OverloadedApplication.PROBES_SERVED) > before) {
            return true;
          }
          send(Command.PROBE);
          return false;
        });
  }

  /** Waits until the bystander lease has enough validity to outlast an outage. */
  void awaitBystanderValidity(Duration validity) {
    await(
        "a renewal",
        counts -> counts.get(OverloadedApplication.BYSTANDER_MILLIS) >= validity.toMillis());
  }

  void awaitEmptyStore() {
    Polling.until(
        TIMEOUT,
        () -> {
          send(Command.STATUS);
          return leftovers().isEmpty();
        },
        () -> {
          List<String> keys = leftovers();
          return "%d keys to be removed, such as %s; %s"
              .formatted(keys.size(), keys.stream().limit(SHOWN_MAX).toList(), describe());
        });
  }

  private List<String> leftovers() {
    return servers.keys().locks().stream().filter(key -> !idleKeys.contains(key)).toList();
  }

  private String describe() {
    List<String> log = application.log();
    return "%s, %d connections, %d bytes; the log ends with:%n%s"
        .formatted(
            status,
            traffic(TcpProxy::connectionsAccepted),
            traffic(TcpProxy::bytes),
            String.join("\n", log.subList(Math.max(0, log.size() - SHOWN_MAX), log.size())));
  }

  @Override
  public void close() {
    cleanup.forEach(Runnable::run);
  }
}
