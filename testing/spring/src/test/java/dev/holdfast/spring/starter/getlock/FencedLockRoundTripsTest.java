package dev.holdfast.spring.starter.getlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.starter.RoundTrips;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.RedisServer;
import java.net.URI;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Counts what a proxy sees: a fenced lock costs the database no more than a fenced method. */
@Tag("slow")
class FencedLockRoundTripsTest {

  static class Joining {
    @Locked(name = "#{#id}", fenced = true, release = Locked.Release.AFTER_TRANSACTION)
    public void fenced(String id, Runnable work) {
      work.run();
    }
  }

  @ParameterizedTest
  @CsvSource({
    "MYSQL, JDBC",
    "MYSQL, JPA",
    "MYSQL, MYBATIS",
    "POSTGRESQL, JDBC",
    "POSTGRESQL, JPA",
    "POSTGRESQL, MYBATIS"
  })
  @CiCases("MYSQL, JDBC")
  void sale_hasTheRoundTripsOfAFencedMethod(Database database, Access access) {
    String url = database.create();
    int port = URI.create(url.substring("jdbc:".length())).getPort();
    try (RedisServer redis = RedisServer.start();
        RoundTrips trips = new RoundTrips();
        Shop shop =
            new Shop(
                url.replace(":" + port, ":" + trips.proxyTo("database", port)),
                access,
                List.of(Shop.Methods.class, Joining.class),
                "holdfast.url=" + redis.uri())) {
      String id = shop.fenced(true).newProduct();
      AtomicInteger sales = new AtomicInteger();
      Runnable sale = () -> shop.sell(id, sales::incrementAndGet);

      List<String> method = trips.of(() -> shop.bean(Shop.Methods.class).fenced(id, sale));
      List<String> around = trips.of(() -> Order.TRANSACTION_IN_LOCK.run(shop, id, sale::run));
      List<String> joining =
          trips.of(() -> shop.transaction(() -> shop.bean(Joining.class).fenced(id, sale)));
      List<String> inside = trips.of(() -> Order.LOCK_IN_TRANSACTION.run(shop, id, sale::run));

      assertThat(around).isNotEmpty().hasSameSizeAs(method);
      assertThat(inside).isNotEmpty().hasSameSizeAs(joining);
      assertThat(shop.stored(id)).isEqualTo(sales.get());
    }
  }
}
