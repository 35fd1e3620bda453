package dev.holdfast.spring.starter.getlock;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.guard.testing.SpyDataSource;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Semaphore;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * The child process of {@link FencedLockProcessesTest}. Each sale stalls once, on its own thread.
 */
final class StalledSellerMain {

  enum Stall {
    BEFORE_READ,
    AFTER_READ,
    /** In the driver. With JPA, this is the flush, which follows the unlock of an inner lock. */
    AT_UPDATE,
    /** In the driver, after every check. */
    AT_COMMIT
  }

  record Sale(String id, Access access, Order order, Stall stall) {
    String line(long leaseMillis) {
      return "%s %s %s %s %s".formatted(id, access, order, stall, leaseMillis);
    }
  }

  static final String RESUME = "resume";

  private static final Semaphore RESUMED = new Semaphore(0);

  /** The stall that the thread has yet to reach. */
  private static final ThreadLocal<Stall> NEXT = new ThreadLocal<>();

  /** The fence's own commits precede the write. */
  private static final ThreadLocal<Boolean> WRITTEN = ThreadLocal.withInitial(() -> false);

  private StalledSellerMain() {}

  /** Stalls between the pool and the driver. */
  static class Spy implements BeanPostProcessor {
    @Override
    public Object postProcessBeforeInitialization(Object bean, String name) {
      if (bean instanceof HikariDataSource pool) {
        SpyDataSource spy = new SpyDataSource(pool.getJdbcUrl());
        spy.listener =
            (step, connection) -> {
              if (step.toLowerCase(Locale.ROOT).contains("update product")) {
                WRITTEN.set(true);
                reach(Stall.AT_UPDATE);
              } else if (step.equals("commit") && WRITTEN.get()) {
                reach(Stall.AT_COMMIT);
              }
            };
        pool.setDataSource(spy);
      }
      return bean;
    }
  }

  /**
   * Returns the property that fills a pool at its start. HikariCP can miss a request to grow during
   * a burst, and that borrower would time out, because stalled sales return no connection.
   */
  static String filledPool(int connections) {
    return "spring.datasource.hikari.minimum-idle=" + connections;
  }

  /** Takes the JDBC URL and the store. Each line of input starts a sale, or resumes one. */
  public static void main(String[] arguments) throws IOException {
    Map<Access, Shop> shops = new EnumMap<>(Access.class);
    for (Access access : Access.values()) {
      Shop shop =
          new Shop(
              arguments[0],
              access,
              List.of(Spy.class),
              "holdfast.url=" + arguments[1],
              "logging.level.root=off",
              filledPool(Order.values().length * Stall.values().length + 2));
      // Loads classes, which must not use up a lease time.
      String id = shop.fenced(true).newProduct();
      shop.transaction(() -> shop.sellUnderLock(id));
      shops.put(access, shop);
    }
    System.out.println("ready");
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, UTF_8));
    for (String line = input.readLine(); line != null; line = input.readLine()) {
      if (line.equals(RESUME)) {
        RESUMED.release();
      } else {
        String[] words = line.split(" ", -1);
        Shop shop = shops.get(Access.valueOf(words[1]));
        new Thread(() -> System.out.println("ended " + words[0] + " " + sell(shop, words))).start();
      }
    }
  }

  private static String sell(Shop shop, String[] words) {
    String id = words[0];
    NEXT.set(Stall.valueOf(words[3]));
    try {
      Order.valueOf(words[2])
          .run(
              shop,
              work -> shop.withLease(id, Long.parseLong(words[4]), work),
              () -> {
                reach(Stall.BEFORE_READ);
                shop.sell(id, () -> reach(Stall.AFTER_READ));
              });
      return "sold";
    } catch (RuntimeException failure) {
      return Stream.iterate((Throwable) failure, Objects::nonNull, Throwable::getCause)
          .map(it -> it.toString().replace('\n', ' '))
          .collect(Collectors.joining("; caused by "));
    }
  }

  private static void reach(Stall stall) {
    if (NEXT.get() == stall) {
      NEXT.remove();
      System.out.println("stalled");
      RESUMED.acquireUninterruptibly();
    }
  }
}
