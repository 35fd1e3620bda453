package dev.holdfast.spring.starter.defaults;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import dev.holdfast.LockLostException;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.server.RedisServer;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Another process is stopped in the middle of its sales, until its session has expired. */
@Tag("slow")
class PausedProcessTest {

  private static final String POOL = "spring.datasource.hikari.maximum-pool-size=20";
  private static final String FILLED = "spring.datasource.hikari.minimum-idle=20";

  private record Attempt(String id, Form form, Sale sale, Stall stall) {}

  @ParameterizedTest
  @CsvSource({"MARIADB, JPA", "POSTGRESQL, MYBATIS", "MYSQL, JDBC"})
  @CiCases("MARIADB")
  void stoppedHolder_commitsBeforeItsSuccessorReads_orNotAtAll(Database database, Access access) {
    String url = database.create();
    try (RedisServer redis = RedisServer.start();
        Shop shop = Shops.start(url, Access.JDBC, redis.uri(), List.of(), POOL, FILLED);
        LineProcess holder =
            ChildJvm.of(HolderMain.class, url, access.name(), redis.uri() + "?ttl=5s").start()) {
      List<Attempt> attempts = new ArrayList<>();
      for (Form form : Form.BLOCKING) {
        for (Sale sale : List.of(Sale.TRANSACTION, Sale.AUTO_COMMIT, Sale.IN_CALLER)) {
          for (Stall stall : Stall.values()) {
            attempts.add(new Attempt(shop.newProduct(), form, sale, stall));
            holder.send("%s %s %s %s".formatted(attempts.getLast().id, form, sale, stall));
          }
        }
      }
      attempts.forEach(_ -> holder.await("stalled", Shops.TIMEOUT));

      holder.pause();
      List<Successor> successors;
      try {
        successors = attempts.stream().map(it -> new Successor(shop, it.id, it.id)).toList();
        successors.forEach(Successor::awaitItsRead);
      } finally {
        holder.resume();
      }
      holder.send("resume");
      attempts.forEach(_ -> holder.await("ended ", Shops.TIMEOUT));

      Shops.awaitAll(successors.stream().map(it -> it.sale).toList());
      for (Attempt attempt : attempts) {
        boolean commits = attempt.stall == Stall.IN_COMMIT;
        assertThat(shop.stored(attempt.id)).as("%s", attempt).isEqualTo(commits ? 2 : 1);
        if (!commits) {
          String report = "ended %s %s".formatted(attempt.id, LockLostException.class.getName());
          assertThat(holder.lines()).as("%s", attempt).anyMatch(it -> it.startsWith(report));
        }
      }
    }
  }

  /** Takes the JDBC URL, the access and the store. Each line starts a sale, or resumes them all. */
  static final class HolderMain {
    private HolderMain() {}

    public static void main(String[] arguments) throws IOException {
      Shop shop =
          Shops.start(
              arguments[0],
              Access.valueOf(arguments[1]),
              arguments[2],
              List.of(Shops.Spy.class),
              POOL,
              FILLED);
      var resumed = new CompletableFuture<Void>();
      var input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
      for (String line = input.readLine(); line != null; line = input.readLine()) {
        if (line.equals("resume")) {
          resumed.complete(null);
        } else {
          String[] words = line.split(" ", -1);
          var attempt =
              new Attempt(
                  words[0],
                  Form.valueOf(words[1]),
                  Sale.valueOf(words[2]),
                  Stall.valueOf(words[3]));
          new Thread(() -> sell(shop, attempt, resumed)).start();
        }
      }
    }

    private static void sell(Shop shop, Attempt attempt, CompletableFuture<Void> resumed) {
      attempt.stall.plan(() -> {
        System.out.println("stalled");
        resumed.join();
      });
      Throwable failure =
          catchThrowable(() ->
              attempt.sale.run(shop, attempt.id, work -> attempt.form.run(shop, attempt.id, work)));
      System.out.println("ended " + attempt.id + " " + failure);
    }
  }
}
