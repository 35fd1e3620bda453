package com.example.coupons;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RedisServer;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.api.Timeout;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** Two processes on real servers. Each test has its own campaign. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
@Timeout(value = 3, unit = TimeUnit.MINUTES)
class CouponSalesTest {

  private static final int STOCK = 20;
  private static final int CUSTOMERS = 50;

  @AutoClose private final RedisServer redis = RedisServer.start();

  @AutoClose
  private final DatabaseServer database =
      DatabaseServer.start(
          DatabaseProgram.valueOf(System.getProperty("coupons.database", "MARIADB")));

  @AutoClose private final Instance blue = new Instance(redis, database);
  @AutoClose private final Instance green = new Instance(redis, database);
  private final JdbcTemplate jdbc =
      new JdbcTemplate(new DriverManagerDataSource(database.jdbcUrl()));

  @BeforeAll
  void awaitStart() {
    blue.awaitStart();
    green.awaitStart();
  }

  @Test
  void twoInstances_sellExactlyTheStock() throws Exception {
    long campaign = createCampaign(2);

    List<String> buyers = rush(campaign, blue, green);

    assertSoldOutTo(campaign, buyers);
  }

  @Test
  void holderPausedPastItsSession_sellsNothing() throws Exception {
    long campaign = createCampaign(3);
    CompletableFuture<Integer> stale = blue.request(campaign, Breakpoint.CUSTOMER);

    blue.pauseAtBreakpoint();
    List<String> buyers;
    try {
      // Green gets the lock only when blue's session has expired.
      buyers = rush(campaign, green);
    } finally {
      blue.resume();
    }
    int status = stale.get();

    assertSoldOutTo(campaign, buyers);
    assertThat(status).isEqualTo(503);
    assertThat(blue.buy(campaign, "latecomer").get()).isEqualTo(410);
  }

  @Test
  void unknownCampaign_isNotFound() throws Exception {
    assertThat(green.buy(99, "ada").get()).isEqualTo(404);
  }

  private long createCampaign(long id) {
    jdbc.update("INSERT INTO campaign (id, stock) VALUES (?, ?)", id, STOCK);
    return id;
  }

  /** Sends all customers at once, and returns those who were told that they have a coupon. */
  private static List<String> rush(long campaign, Instance... instances) throws Exception {
    List<CompletableFuture<Integer>> answers =
        IntStream.range(0, CUSTOMERS)
            .mapToObj(i -> instances[i % instances.length].buy(campaign, "customer" + i))
            .toList();
    List<String> buyers = new ArrayList<>();
    for (int i = 0; i < CUSTOMERS; i++) {
      int status = answers.get(i).get();
      assertThat(status).isIn(201, 410);
      if (status == 201) {
        buyers.add("customer" + i);
      }
    }
    return buyers;
  }

  private void assertSoldOutTo(long campaign, List<String> buyers) {
    String owners = "SELECT customer FROM coupon WHERE campaign_id = ?";
    assertThat(jdbc.queryForList(owners, String.class, campaign))
        .hasSize(STOCK)
        .containsExactlyInAnyOrderElementsOf(buyers);
    String stock = "SELECT stock FROM campaign WHERE id = ?";
    assertThat(jdbc.queryForObject(stock, Integer.class, campaign)).isZero();
  }
}
