package dev.holdfast.spring.starter.getlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.UUID;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** A batch job whose one transaction keeps each item's lock for longer than its lease time. */
@Tag("full")
class ManyKeptLocksTest {

  @RegisterExtension final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast");

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void tenTimesTheLocks_needAtMostFifteenTimesTheStoreCalls_andReportNoLoss(boolean fenced) {
    try (RedisServer redis = RedisServer.start();
        RawRedis raw = redis.raw();
        Shop shop =
            new Shop(
                Database.POSTGRESQL.create(),
                Access.JDBC,
                List.of(SellerMain.Sales.class),
                "holdfast.url=" + redis.uri())) {
      shop.fenced(fenced);

      long few = batch(shop, raw, 100);
      long many = batch(shop, raw, 1_000);

      assertThat(many).isLessThan(15 * few);
      assertThat(warnings.lines()).isEmpty();
    }
  }

  /** Returns its number of store calls. */
  private static long batch(Shop shop, RawRedis raw, int items) {
    var jdbc = new JdbcTemplate(shop.bean(DataSource.class));
    String id = shop.newProduct();
    long before = scriptCalls(raw);
    shop.transaction(() -> {
      for (int i = 0; i < items; i++) {
        shop.withLease(
            UUID.randomUUID().toString(),
            2_000,
            () -> {
              jdbc.execute("SELECT pg_sleep(0.01)");
              shop.sell(id);
            });
      }
    });

    assertThat(shop.stored(id)).isEqualTo(items);
    return scriptCalls(raw) - before;
  }

  private static long scriptCalls(RawRedis raw) {
    String scripts = raw.info("commandstats").getOrDefault("cmdstat_evalsha", "calls=0");
    return Long.parseLong(scripts.split("[=,]", -1)[1]);
  }
}
