package dev.holdfast.spring.starter.defaults;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowable;
import static org.awaitility.Awaitility.await;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.RoundTrips;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import java.net.URI;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.RecoverableDataAccessException;
import org.springframework.jdbc.datasource.DataSourceUtils;

/** The round trips that a protected commit omits, on the driver's own connections. */
@Tag("slow")
class SavedRoundTripsTest {

  /** A larger pool would still be connecting while the round trips are counted. */
  private static final String ONE_CONNECTION = "spring.datasource.hikari.maximum-pool-size=1";

  private static int portOf(String url) {
    return URI.create(url.substring("jdbc:".length())).getPort();
  }

  private static Shop start(String url, int port, Access access, String... properties) {
    String routed = url.replace(":" + portOf(url), ":" + port);
    String store = "memory://" + Shops.uniqueName();
    return Shops.start(routed, access, store, List.of(), properties);
  }

  private static String withOption(String url, String option) {
    return url + (url.contains("?") ? "&" : "?") + option;
  }

  /** Starts a shop whose requests pass the observer as text in lower case. */
  private static Shop observed(
      Database database, String url, TcpProxy proxy, Consumer<String> observer) {
    proxy.observeChunks((direction, chunk) -> {
      if (direction == Direction.TO_SERVER) {
        observer.accept(new String(chunk, ISO_8859_1).toLowerCase(Locale.ROOT));
      }
    });
    String options =
        switch (database) {
          case POSTGRESQL -> "prepareThreshold=0&socketTimeout=3";
          default -> "socketTimeout=3000";
        };
    return start(withOption(url, options), proxy.port(), Access.JDBC);
  }

  private static boolean isProbe(String request) {
    return request.contains("pg_try_advisory_lock") || request.contains("is_used_lock");
  }

  private static void sell(Shop shop, String id) {
    shop.withLock(id, () -> shop.transaction(() -> shop.sell(id)));
  }

  /** Returns when a thread of the same instance waits for the lock. */
  private static CompletableFuture<Void> queueSale(Shop shop, String id) {
    var waiter = new AtomicReference<Thread>();
    CompletableFuture<Void> sale =
        Shops.inBackground(() -> {
          waiter.set(Thread.currentThread());
          sell(shop, id);
        });
    await()
        .atMost(Shops.TIMEOUT)
        .until(() -> waiter.get() != null && waiter.get().getState() == Thread.State.TIMED_WAITING);
    return sale;
  }

  @ParameterizedTest
  @CsvSource({"POSTGRESQL, JDBC, 5", "MARIADB, JDBC, 7", "MYSQL, JDBC, 7", "MYSQL, JPA, 7"})
  void sale_takesTheDocumentedRoundTripsToTheDatabase(Database database, Access access, int count) {
    String url = database.create();
    try (RoundTrips trips = new RoundTrips();
        Shop shop = start(url, trips.proxyTo("database", portOf(url)), access, ONE_CONNECTION)) {
      String id = shop.newProduct();

      assertThat(trips.of(() -> sell(shop, id))).hasSize(count);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MYSQL"})
  void holderAfterAHandoff_doesNotProbe(Database database) {
    String url = database.create();
    AtomicInteger probes = new AtomicInteger();
    try (TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", portOf(url));
        Shop shop = observed(database, url, proxy, it -> probes.addAndGet(isProbe(it) ? 1 : 0))) {
      String id = shop.newProduct();
      sell(shop, id);
      probes.set(0);
      var next = new AtomicReference<CompletableFuture<Void>>();

      shop.withLock(
          id,
          () -> {
            next.set(queueSale(shop, id));
            shop.transaction(() -> shop.sell(id));
          });

      assertThat(next.get()).succeedsWithin(Shops.TIMEOUT);
      assertThat(shop.stored(id)).isEqualTo(3);
      assertThat(probes).hasValue(1);
    }
  }

  /** The network delays a commit until its sender has given up and has handed the lock off. */
  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB", "MYSQL"})
  void holderAfterAHandoff_awaitsACommitWhoseOutcomeIsUnknown(Database database) {
    String url = database.create();
    AtomicBoolean delaysCommit = new AtomicBoolean();
    AtomicBoolean isDelayed = new AtomicBoolean();
    AtomicInteger laterProbes = new AtomicInteger();
    CompletableFuture<Void> delivery = new CompletableFuture<>();
    Consumer<String> network =
        request -> {
          if (request.matches("(?s).*(commit\0|set autocommit=1).*")
              && delaysCommit.getAndSet(false)) {
            isDelayed.set(true);
            delivery.orTimeout(Shops.TIMEOUT.toSeconds(), TimeUnit.SECONDS).join();
          } else if (isDelayed.get()
              && (request.contains("update product")
                  || (isProbe(request) && laterProbes.incrementAndGet() > 1))) {
            delivery.complete(null);
          }
        };
    try (TcpProxy proxy = TcpProxy.ofBytes("127.0.0.1", portOf(url));
        Shop shop = observed(database, url, proxy, network)) {
      String id = shop.newProduct();
      var next = new AtomicReference<CompletableFuture<Void>>();

      Throwable failure =
          catchThrowable(() ->
              shop.withLock(
                  id,
                  () -> {
                    next.set(queueSale(shop, id));
                    shop.transaction(() -> {
                      shop.sell(id);
                      delaysCommit.set(true);
                    });
                  }));

      assertThat(failure).isNotNull().isNotInstanceOf(RecoverableDataAccessException.class);
      assertThat(next.get()).succeedsWithin(Shops.TIMEOUT);
      assertThat(shop.stored(id)).isEqualTo(2);
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void workAfterAnOwnCommit_isStillInATransaction(Database database) {
    String url = database.create();
    try (Shop shop = start(url, portOf(url), Access.JDBC)) {
      String id = shop.newProduct();

      assertThatThrownBy(() ->
              shop.withLock(
                  id,
                  () ->
                      shop.transaction(() -> {
                        Connection own = DataSourceUtils.getConnection(shop.bean(DataSource.class));
                        try (PreparedStatement write = own.prepareStatement(Shops.WRITE)) {
                          write.setString(2, id);
                          write.setInt(1, 1);
                          write.executeUpdate();
                          own.commit();
                          assertThat(own.getAutoCommit()).isFalse();
                          write.setInt(1, 2);
                          write.executeUpdate();
                        }
                        throw new ArithmeticException();
                      })))
          .isInstanceOf(ArithmeticException.class);

      assertThat(shop.stored(id)).isOne();
    }
  }

  @Test
  void transactionThatSqlHasRestarted_isCommitted() {
    String url = Database.MYSQL.create();
    try (Shop shop = start(url, portOf(url), Access.JDBC)) {
      String id = shop.newProduct();

      shop.transaction(() -> {
        Shops.jdbc(shop).execute("SET autocommit = 1");
        Shops.jdbc(shop).execute("START TRANSACTION");
        shop.withLock(id, () -> Shops.jdbc(shop).update(Shops.WRITE, 1, id));
      });

      assertThat(shop.stored(id)).isOne();
    }
  }

  @ParameterizedTest
  @EnumSource(names = {"MARIADB", "MYSQL"})
  void writeOfACommitCallback_isStored(Database database) {
    String url = database.create();
    try (Shop shop = start(url, portOf(url), Access.JDBC)) {
      String id = shop.newProduct();

      shop.withLock(
          id,
          () ->
              shop.transaction(() -> {
                shop.sell(id);
                Sale.afterCommit(() -> shop.sell(id));
              }));

      assertThat(shop.stored(id)).isEqualTo(2);
    }
  }
}
