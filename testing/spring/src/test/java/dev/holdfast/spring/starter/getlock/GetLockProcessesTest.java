package dev.holdfast.spring.starter.getlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.jdbc.core.JdbcTemplate;

/** Two JVMs run {@link SellerMain} with default settings, on MySQL and Redis. */
@Tag("slow")
class GetLockProcessesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  @Test
  void portedService_sellsExactlyItsStock() {
    String url = Database.MYSQL.create();
    JdbcTemplate database = Database.jdbc(url);
    database.execute(Shop.TABLE);
    try (RedisServer redis = RedisServer.start();
        LineProcess first = ChildJvm.of(SellerMain.class, url, redis.uri()).start();
        LineProcess second = ChildJvm.of(SellerMain.class, url, redis.uri()).start()) {
      List<LineProcess> sellers = List.of(first, second);
      sellers.forEach(it -> it.await("ready", TIMEOUT));
      for (int leaseTime : List.of(-1, 30)) {
        String id = "lease" + leaseTime;
        database.update("INSERT INTO product VALUES (?, 0)", id);

        sellers.forEach(it -> it.send(id + " " + leaseTime));
        List<Integer> sold = sellers.stream().map(GetLockProcessesTest::awaitSales).toList();

        assertThat(sold.get(0) + sold.get(1)).as("the sum of " + sold).isEqualTo(SellerMain.STOCK);
        assertThat(
                database.queryForObject("SELECT sold FROM product WHERE id = ?", Integer.class, id))
            .isEqualTo(SellerMain.STOCK);
      }
    }
  }

  private static int awaitSales(LineProcess seller) {
    return Integer.parseInt(seller.await("sold ", TIMEOUT).substring("sold ".length()));
  }
}
