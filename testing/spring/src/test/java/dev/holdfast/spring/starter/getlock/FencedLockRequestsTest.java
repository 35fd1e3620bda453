package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.PartialCommitException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.core.env.Environment;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.RestController;

/** A request never unlocks its fenced lock. Tomcat's only worker then serves later requests. */
@Tag("slow")
@TestInstance(PER_CLASS)
@SuppressWarnings("LockNotBeforeTry") // The missing unlock is the subject.
class FencedLockRequestsTest {

  enum Loss {
    LEASE_TIME,
    REVOCATION
  }

  @RestController
  static class Controller {
    final Set<Thread> workers = ConcurrentHashMap.newKeySet();
    volatile ThrowingCallable work;
    volatile Throwable failure;

    @GetMapping("/")
    String serve() {
      workers.add(Thread.currentThread());
      failure = catchThrowable(work);
      return "served";
    }
  }

  private final HttpClient http = HttpClient.newHttpClient();
  private final AtomicReference<Lease> forgotten = new AtomicReference<>();
  private RedisServer redis;
  private LockClient operator;
  private Shop shop;
  private String id;

  @BeforeAll
  void start() {
    redis = RedisServer.start();
    operator = LockClient.connect(redis.uri());
    shop =
        new Shop(
            Database.POSTGRESQL.create(),
            Access.JPA,
            List.of(Controller.class),
            "holdfast.url=" + redis.uri(),
            "spring.main.web-application-type=servlet",
            "server.address=127.0.0.1",
            "server.port=0",
            "server.tomcat.threads.max=1",
            "server.tomcat.threads.min-spare=1");
    shop.fenced(true);
  }

  @AfterAll
  void stop() throws Exception {
    Shop.closeAll(shop, operator, redis);
  }

  /** The first sale also loads classes, which must not use up a lease time. */
  @BeforeEach
  void addProduct() throws Exception {
    id = shop.newProduct();
    request(() -> shop.transaction(() -> shop.sellUnderLock(id)));
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("REVOCATION")
  void lossDuringTheRequest_failsOnlyThatRequest(Loss loss) throws Exception {
    request(() -> {
      sellWithoutUnlock(loss);
      lose(loss);
      assertThatThrownBy(this::sell).isInstanceOf(PartialCommitException.class);
    });

    assertLaterRequestsSell();
  }

  @ParameterizedTest
  @EnumSource
  @CiCases("REVOCATION")
  void lossAfterTheRequest_failsNoRequest(Loss loss) throws Exception {
    request(() -> sellWithoutUnlock(loss));
    String other = shop.newProduct();
    request(() -> shop.transaction(() -> shop.sellUnderLock(other)));
    assertThat(shop.stored(other)).isEqualTo(1);

    lose(loss);

    assertLaterRequestsSell();
  }

  private void sellWithoutUnlock(Loss loss) {
    HoldfastLock lock = shop.holdfast.getLock(id).fenced();
    lock.lock(loss == Loss.LEASE_TIME ? 2 : -1, SECONDS);
    forgotten.set(lock.currentLease().orElseThrow());
    sell();
  }

  private void sell() {
    shop.transaction(() -> shop.sell(id));
  }

  private void lose(Loss loss) {
    if (loss == Loss.REVOCATION) {
      assertThat(operator.lock(id).forceUnlock()).isTrue();
    }
    await().until(() -> !forgotten.get().isHeld());
  }

  private void assertLaterRequestsSell() throws Exception {
    assertThat(shop.stored(id)).isEqualTo(2);
    request(this::sell);
    request(() -> Order.TRANSACTION_IN_LOCK.run(shop, id, () -> shop.sell(id)));
    request(() -> Order.LOCK_IN_TRANSACTION.run(shop, id, () -> shop.sell(id)));

    assertThat(shop.stored(id)).isEqualTo(5);
    assertThat(Threads.isFree(operator.lock(id))).isTrue();
    assertThat(shop.bean(Controller.class).workers).hasSize(1);
  }

  private void request(ThrowingCallable work) throws Exception {
    Controller controller = shop.bean(Controller.class);
    controller.work = work;
    String port = shop.bean(Environment.class).getRequiredProperty("local.server.port");
    HttpRequest request = HttpRequest.newBuilder(URI.create("http://127.0.0.1:" + port)).build();

    assertThat(http.send(request, HttpResponse.BodyHandlers.ofString()).body()).isEqualTo("served");
    assertThat(controller.failure).doesNotThrowAnyException();
  }
}
