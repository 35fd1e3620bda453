package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.fromFourThreads;
import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.springframework.transaction.annotation.Transactional;

/** One instance of a service that was ported from Redisson by changing two types. */
final class SellerMain {

  static final int STOCK = 150;
  static final int ATTEMPTS = 100;

  private SellerMain() {}

  static class Sales {
    private final HoldfastTemplate redisson;
    private final Shop.Products products;

    Sales(HoldfastTemplate redisson, Shop.Products products) {
      this.redisson = redisson;
      this.products = products;
    }

    /** Returns false if the product is sold out. */
    @Transactional
    public boolean sell(String id, long leaseTime) throws InterruptedException {
      HoldfastLock lock = redisson.getLock("stock:" + id);
      try {
        if (!lock.tryLock(5, leaseTime, SECONDS)) {
          throw new Busy();
        }
        int sold = products.sold(id);
        if (sold >= STOCK) {
          return false;
        }
        products.store(id, sold + 1);
        return true;
      } finally {
        if (lock.isHeldByCurrentThread()) {
          lock.unlock();
        }
      }
    }
  }

  private static final class Busy extends RuntimeException {
    private static final long serialVersionUID = 1;
  }

  /** Takes the JDBC URL and the store. Each line of input is a product and a lease time. */
  public static void main(String[] arguments) throws Exception {
    try (Shop shop =
        new Shop(
            arguments[0], Access.MYBATIS, List.of(Sales.class), "holdfast.url=" + arguments[1])) {
      System.out.println("ready");
      new BufferedReader(new InputStreamReader(System.in, UTF_8))
          .lines()
          .map(line -> line.split(" ", 2))
          .forEach(it -> serve(shop.bean(Sales.class), it[0], Long.parseLong(it[1])));
    }
  }

  private static void serve(Sales sales, String id, long leaseTime) {
    AtomicInteger sold = new AtomicInteger();
    fromFourThreads(
        ATTEMPTS,
        () -> {
          try {
            sold.addAndGet(sales.sell(id, leaseTime) ? 1 : 0);
          } catch (Busy busy) {
            // A slow machine may turn a customer away. There are more of them than stock.
            System.out.println("busy");
          }
        });
    System.out.println("sold " + sold);
  }
}
