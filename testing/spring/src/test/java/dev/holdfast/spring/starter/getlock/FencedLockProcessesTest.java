package dev.holdfast.spring.starter.getlock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;
import static org.junit.jupiter.api.TestInstance.Lifecycle.PER_CLASS;

import dev.holdfast.LockClient;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.spring.starter.getlock.StalledSellerMain.Sale;
import dev.holdfast.spring.starter.getlock.StalledSellerMain.Stall;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/**
 * Another process stalls in a sale for each kind of access, order and {@link Stall}, and loses its
 * locks. This process then sells the same products. The locks are in Redis.
 */
@Tag("slow")
class FencedLockProcessesTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(90);

  enum Loss {
    SIGSTOP(600_000),
    REVOCATION(-1),
    LEASE_TIME(4_000);

    final long leaseMillis;

    Loss(long leaseMillis) {
      this.leaseMillis = leaseMillis;
    }
  }

  @Nested
  class Mysql extends Contract {
    Mysql() {
      super(
          Database.MYSQL,
          "SELECT COUNT(*) FROM information_schema.innodb_trx WHERE trx_state = 'LOCK WAIT'");
    }
  }

  @Nested
  @Tag("full")
  class Postgresql extends Contract {
    Postgresql() {
      super(Database.POSTGRESQL, "SELECT COUNT(*) FROM pg_locks WHERE NOT granted");
    }
  }

  @TestInstance(PER_CLASS)
  abstract static class Contract {
    private final Database database;
    private final String countWaiters;
    private String url;
    private RedisServer redis;
    private LineProcess holder;
    private Shop shop;

    Contract(Database database, String countWaiters) {
      this.database = database;
      this.countWaiters = countWaiters;
    }

    @BeforeAll
    void start() {
      url = database.create();
      redis = RedisServer.start();
      shop =
          new Shop(
              url,
              Access.JDBC,
              "holdfast.url=" + redis.uri(),
              "holdfast.fencing.max-wait=2m",
              "spring.datasource.hikari.maximum-pool-size=24",
              StalledSellerMain.filledPool(24));
      holder = ChildJvm.of(StalledSellerMain.class, url, redis.uri() + "?ttl=5s").start();
      holder.await("ready", TIMEOUT);
    }

    @AfterAll
    void stop() throws Exception {
      Shop.closeAll(holder, shop, redis);
    }

    @ParameterizedTest
    @EnumSource
    @CiCases("SIGSTOP")
    void staleHolder_rollsBack_unlessItCommitsBeforeItsSuccessorReads(Loss loss) {
      sellTwice(loss)
          .forEach((sale, outcome) -> {
            boolean sold = outcome.equals("sold");
            assertThat(shop.stored(sale.id())).as("%s", sale).isEqualTo(sold ? 2 : 1);
            if (sale.stall() == Stall.AT_COMMIT) {
              assertThat(outcome).as("%s", sale).isEqualTo("sold");
            } else if (!sold) {
              assertThat(outcome).as("%s", sale).contains(FencedRollbackException.class.getName());
            }
          });
    }

    /** Returns the outcomes of the holder's sales. Those of the successor must all succeed. */
    private Map<Sale, String> sellTwice(Loss loss) {
      shop.fenced(true);
      List<Sale> sales = sales(loss);
      sales.forEach(it -> holder.send(it.line(loss.leaseMillis)));
      sales.forEach(it -> assertThat(holder.await(line -> true, TIMEOUT)).isEqualTo("stalled"));
      if (loss == Loss.SIGSTOP) {
        holder.pause();
      } else if (loss == Loss.REVOCATION) {
        LockClient operator = shop.bean(LockClient.class);
        sales.forEach(it -> assertThat(operator.lock(it.id()).forceUnlock()).isTrue());
      }

      var successors = sales.stream().map(this::startSuccessor).toList();
      try {
        // MySQL refreshes its list of transactions only after 100 ms without a query.
        await("each successor has ended, or waits for a row")
            .atMost(TIMEOUT)
            .pollInterval(Duration.ofMillis(200))
            .until(() ->
                successors.stream().filter(it -> !it.isDone()).count()
                    == Database.jdbc(url).queryForObject(countWaiters, Long.class));
      } finally {
        holder.resume();
        sales.forEach(it -> holder.send(StalledSellerMain.RESUME));
      }

      Map<String, String> byId = new HashMap<>();
      for (int i = 0; i < sales.size(); i++) {
        String[] words = holder.await("ended ", TIMEOUT).split(" ", 3);
        byId.put(words[1], words[2]);
      }
      successors.forEach(it -> assertThat(it).succeedsWithin(TIMEOUT));
      Map<Sale, String> outcomes = new HashMap<>();
      sales.forEach(it -> outcomes.put(it, byId.get(it.id())));
      return outcomes;
    }

    private List<Sale> sales(Loss loss) {
      List<Sale> sales = new ArrayList<>();
      for (Access access : Access.values()) {
        for (Order order : Order.values()) {
          for (Stall stall : Stall.values()) {
            boolean unlocked =
                order == Order.LOCK_IN_TRANSACTION
                    && (stall == Stall.AT_COMMIT
                        || (stall == Stall.AT_UPDATE && access == Access.JPA));
            // A running process does not let a lock expire that it has unlocked in time.
            if (loss != Loss.LEASE_TIME || !unlocked) {
              sales.add(new Sale(shop.newProduct(), access, order, stall));
            }
          }
        }
      }
      return sales;
    }

    private CompletableFuture<Void> startSuccessor(Sale sale) {
      return CompletableFuture.runAsync(
          () -> sale.order().run(shop, sale.id(), () -> shop.sell(sale.id())),
          task -> new Thread(task).start());
    }
  }
}
