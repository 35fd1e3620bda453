package dev.holdfast.verification.lifecycle;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.proxy.TcpProxy;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** No call fails because of one old connection, if a new one works. */
@Tag("slow")
class OldConnectionTest {

  private static final Duration WAIT = Duration.ofSeconds(60);

  /** No renewal may find the dead connection first. A slow machine has a timeout to reconnect. */
  private static final String OPTIONS = "ttl=5m&timeout=3s";

  @ParameterizedTest
  @EnumSource
  @CiCases("MARIADB")
  void connectionsAreDroppedWithoutNotice_everyKindOfCallSucceeds(Store store) throws Exception {
    try (Store.Servers servers = store.start();
        Calls calls = new Calls(servers)) {
      LockClient unused = calls.connect(OPTIONS);
      calls.add("first tryLock", () -> unused.lock("first").tryLock());
      LockClient idle = calls.connectAndLock(OPTIONS);
      calls.add("tryLock", () -> idle.lock("a").tryLock());
      calls.add("short wait", () -> idle.lock("b").tryLock(10, MILLISECONDS));
      calls.add("long wait", () -> idle.lock("c").tryLock(60, SECONDS));
      calls.add("short lease time", () -> idle.lock("d").tryLock(0, 2, SECONDS));
      calls.add("minimum hold", () -> idle.lock("e").atLeast(Duration.ofMillis(100)).tryLock());
      calls.add(
          "multi-lock", () -> idle.multiLock(List.of(idle.lock("f"), idle.lock("g"))).tryLock());
      calls.add("isLocked", () -> !idle.lock("h").isLocked());
      if (store != Store.REDLOCK && store != Store.PLAIN_REDIS) {
        calls.add("list", () -> idle.list("none*").findAny().isEmpty());
        calls.add("cycles", () -> idle.cycles().isEmpty());
        calls.add("highestToken", () -> idle.highestToken() > 0);
        calls.add(
            "revoke",
            () -> idle.revoke("i", 1, RevokeMode.FORCE, Duration.ZERO) == RevokeOutcome.NOT_HELD);
        calls.add("trySetPermits", () -> idle.semaphore("j").trySetPermits(1));
        calls.add("latch", () -> idle.countDownLatch("k").await(Duration.ZERO));
      }

      servers.proxies().forEach(TcpProxy::forgetConnections);

      assertThat(calls.failures()).isEmpty();
    }
  }

  /** A release waits for 3 s, whatever the command timeout. */
  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void connectionsAreDroppedWithoutNotice_theReleaseIsConfirmed(Store store) throws Exception {
    try (Store.Servers servers = store.start();
        Calls calls = new Calls(servers)) {
      Lease lease = calls.connect("ttl=5m&timeout=700ms").lock("a").acquire(WAIT);

      servers.proxies().forEach(TcpProxy::forgetConnections);
      lease.close();

      calls.connect(OPTIONS).lock("a").acquire(WAIT).close();
    }
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void serverIsGone_tryLockStillFails(Store store) throws Exception {
    try (Store.Servers servers = store.start();
        Calls calls = new Calls(servers)) {
      LockClient client = calls.connectAndLock(OPTIONS);

      servers.proxies().forEach(TcpProxy::refuse);
      servers.proxies().forEach(TcpProxy::forgetConnections);

      assertThatThrownBy(() -> client.lock("a").tryLock())
          .isInstanceOf(StoreUnavailableException.class);
    }
  }

  /** The command timeout outlasts the test, so only the refusal can end the calls. */
  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void newConnectionIsRefused_callsWithoutWaitTimeFailAtOnce(Store store) throws Exception {
    try (Store.Servers servers = store.start();
        Calls calls = new Calls(servers)) {
      LockClient client = calls.connectAndLock("ttl=10m&timeout=3m");
      calls.add("tryLock", () -> isUnavailable(() -> client.lock("a").tryLock()));
      calls.add("short wait", () -> isUnavailable(() -> client.lock("b").tryLock(1, MILLISECONDS)));
      if (store != Store.REDLOCK && store != Store.PLAIN_REDIS) {
        calls.add(
            "latch", () -> isUnavailable(() -> client.countDownLatch("c").await(Duration.ZERO)));
        calls.add("highestToken", () -> isUnavailable(client::highestToken));
      }
      servers.proxies().forEach(TcpProxy::blackHole);
      LongSupplier bytes = () -> servers.proxies().stream().mapToLong(TcpProxy::bytes).sum();
      long before = bytes.getAsLong();
      calls.add(
          "outage",
          () -> {
            Waits.await("a call").until(() -> bytes.getAsLong() > before);
            servers.proxies().forEach(TcpProxy::refuse);
            servers.proxies().forEach(TcpProxy::reset);
            return true;
          });

      assertThat(calls.failures()).isEmpty();
    }
  }

  @Test
  @Tag("full")
  void connectionsAreRefusedForOverOneTimeout_aQueryOutlastsThat() throws Exception {
    try (Store.Servers servers = Store.REDIS.start();
        Calls calls = new Calls(servers)) {
      LockClient client = calls.connectAndLock("ttl=5m&timeout=6s");
      TcpProxy proxy = servers.proxies().get(0);
      proxy.blackHole();
      long before = proxy.bytes();
      calls.add("isLocked", () -> !client.lock("a").isLocked());
      calls.add(
          "outage",
          () -> {
            Waits.await("the query").until(() -> proxy.bytes() > before);
            proxy.refuse();
            proxy.reset();
            SECONDS.sleep(7); // The length of the outage.
            proxy.restore();
            return true;
          });

      assertThat(calls.failures()).isEmpty();
    }
  }

  private static boolean isUnavailable(ThrowingCallable call) {
    return catchThrowable(call) instanceof StoreUnavailableException;
  }

  @ParameterizedTest
  @EnumSource
  @Tag("full")
  void processIsFrozenUntilItsSessionAndConnectionsAreGone_tryLockSucceeds(Store store)
      throws Exception {
    try (Store.Servers servers = store.start();
        Calls calls = new Calls(servers);
        LineProcess frozen = ChildJvm.of(Frozen.class, servers.uri("ttl=6s&timeout=3s")).start()) {
      frozen.await("holding", WAIT);
      frozen.pause();
      servers.proxies().forEach(TcpProxy::forgetConnections);
      calls.connect(OPTIONS).lock("held").acquire(WAIT).close();
      frozen.send("");

      frozen.resume();

      assertThat(frozen.await("result ", WAIT)).isEqualTo("result true");
    }
  }

  /** Holds one lock, and tries another when it reads a line. */
  static final class Frozen {

    private Frozen() {}

    public static void main(String[] arguments) throws IOException, InterruptedException {
      try (LockClient client = LockClient.connect(arguments[0])) {
        client.lock("held").lockInterruptibly();
        System.out.println("holding");
        var _ = System.in.read();
        try {
          System.out.println("result " + client.lock("next").tryLock());
        } catch (RuntimeException failure) {
          System.out.println("result " + failure);
        }
      }
    }
  }

  /** Clients, and calls that run at the same time so that each is sent on an old connection. */
  private static final class Calls implements AutoCloseable {

    private final Store.Servers servers;
    private final List<LockClient> clients = new ArrayList<>();
    private final Map<String, Callable<Boolean>> calls = new TreeMap<>();
    private final ExecutorService threads = Executors.newCachedThreadPool();

    Calls(Store.Servers servers) {
      this.servers = servers;
    }

    LockClient connect(String options) {
      LockClient client = LockClient.connect(servers.uri(options));
      clients.add(client);
      return client;
    }

    LockClient connectAndLock(String options) throws InterruptedException {
      LockClient client = connect(options);
      client.lock("earlier").acquire(WAIT).close();
      return client;
    }

    void add(String name, Callable<Boolean> call) {
      calls.put(name, call);
    }

    /** Runs the calls, and describes those that throw or return false. */
    List<String> failures() throws InterruptedException {
      Map<String, Future<Boolean>> results = new TreeMap<>();
      calls.forEach((name, call) -> results.put(name, threads.submit(call)));
      List<String> failures = new ArrayList<>();
      for (Map.Entry<String, Future<Boolean>> result : results.entrySet()) {
        try {
          if (!result.getValue().get()) {
            failures.add(result.getKey() + ": false");
          }
        } catch (ExecutionException failure) {
          failures.add(result.getKey() + ": " + failure.getCause());
        }
      }
      return failures;
    }

    @Override
    public void close() {
      clients.forEach(LockClient::close);
      threads.shutdownNow();
    }
  }
}
