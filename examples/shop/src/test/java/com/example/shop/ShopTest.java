package com.example.shop;

import static java.util.stream.Collectors.counting;
import static java.util.stream.Collectors.groupingBy;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.scheduling.annotation.Scheduled;

/** Two instances of the shop, on real servers. */
@Timeout(value = 2, unit = TimeUnit.MINUTES)
class ShopTest {

  private static RedisServer redis;
  private static DatabaseServer postgres;
  private static PaymentService bank;
  private static List<ConfigurableApplicationContext> instances;
  private static JdbcTemplate database;

  /** Counts scheduler ticks, one per second, in each instance. */
  static class SecondCounter {
    final AtomicInteger ticks = new AtomicInteger();

    @Scheduled(cron = "* * * * * *")
    void tick() {
      ticks.incrementAndGet();
    }
  }

  @BeforeAll
  static void open() throws Exception {
    redis = RedisServer.start();
    postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    bank = new PaymentService();
    instances = List.of(instance(), instance());
    database = instances.get(0).getBean(JdbcTemplate.class);
  }

  private static ConfigurableApplicationContext instance() {
    return new SpringApplicationBuilder(Application.class, SecondCounter.class)
        .run(
            "--server.port=0",
            "--spring.data.redis.port=" + redis.port(),
            "--spring.datasource.url=" + postgres.jdbcUrl(),
            "--shop.payments.url=" + bank.url(),
            "--shop.report.cron=* * * * * *");
  }

  @AfterAll
  static void close() {
    instances.forEach(ConfigurableApplicationContext::close);
    bank.close();
    postgres.close();
    redis.close();
  }

  /** Returns the HTTP status of the response. */
  private static CompletableFuture<Integer> buy(int instance, String item, String customer) {
    String port = instances.get(instance).getEnvironment().getProperty("local.server.port");
    URI uri =
        URI.create(
            "http://localhost:" + port + "/items/" + item + "/purchases?customer=" + customer);
    HttpRequest request =
        HttpRequest.newBuilder(uri).POST(HttpRequest.BodyPublishers.noBody()).build();
    return HttpClient.newHttpClient()
        .sendAsync(request, HttpResponse.BodyHandlers.discarding())
        .thenApply(HttpResponse::statusCode);
  }

  private static int stock(String item) {
    return database.queryForObject("SELECT stock FROM item WHERE name = ?", Integer.class, item);
  }

  @Test
  void everyUnit_isSoldOnce() {
    database.update("INSERT INTO item VALUES ('chair', 10)");
    List<CompletableFuture<Integer>> responses =
        IntStream.range(0, 26).mapToObj(i -> buy(i % 2, "chair", "c" + (char) ('a' + i))).toList();
    Map<Integer, Long> statuses =
        responses.stream().map(CompletableFuture::join).collect(groupingBy(it -> it, counting()));
    assertThat(statuses).isEqualTo(Map.of(201, 10L, 410, 16L));
    assertThat(stock("chair")).isZero();
    assertThat(bank.paid.stream().filter(it -> it.startsWith("c"))).hasSize(10);
  }

  @Test
  void purchaseThatLostItsLock_isRolledBackAndRefunded() throws Exception {
    database.update("INSERT INTO item VALUES ('lamp', 1)");
    CompletableFuture<Integer> late = buy(0, "lamp", "slow");
    bank.slowChargeStarted.await();
    // Simulates a pause of the instance that outlasts its lease.
    try (LockClient operator = LockClient.connect(redis.uri())) {
      long token = operator.lock("item:lamp").inspect().holders().get(0).fencingToken();
      operator.revoke("item:lamp", token, RevokeMode.FORCE, Duration.ZERO);
    }
    assertThat(buy(1, "lamp", "quick").join()).isEqualTo(201);
    bank.resumeSlowCharge.countDown();
    assertThat(late.join()).isEqualTo(503);
    assertThat(stock("lamp")).isZero();
    assertThat(bank.paid).contains("quick").doesNotContain("slow");
  }

  @Test
  void report_isGeneratedByOneInstance() {
    for (ConfigurableApplicationContext instance : instances) {
      AtomicInteger seconds = instance.getBean(SecondCounter.class).ticks;
      await().atMost(Duration.ofSeconds(30)).until(() -> seconds.get() >= 3);
    }
    // The lock is kept for only a minute, so a second report may have been generated since.
    String countFirstReports =
        "SELECT count(*) FROM report"
            + " WHERE made < (SELECT min(made) FROM report) + interval '30 seconds'";
    assertThat(database.queryForObject(countFirstReports, Integer.class)).isEqualTo(1);
  }
}
