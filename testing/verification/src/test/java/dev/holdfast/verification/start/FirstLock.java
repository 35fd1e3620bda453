package dev.holdfast.verification.start;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.HoldfastException;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.jdbc.JdbcLocks;
import java.time.Duration;
import java.util.Map;
import javax.sql.DataSource;
import org.postgresql.ds.PGSimpleDataSource;

/** Connects, and acquires a lock without waiting. Prints one line that starts with "result". */
public final class FirstLock {

  /** How the application creates its client. */
  enum Setup {
    URL,
    LAZY,
    /** A data source whose driver connects on its own thread, and gives up by its own clock. */
    LOGIN_TIMEOUT,
    POOL
  }

  static final String TIMEOUTS = "timeout=1s&connectTimeout=1s";
  static final Duration TTL = Duration.ofSeconds(30);

  private FirstLock() {}

  public static void run(String setup, String address) throws InterruptedException {
    try (LockClient client = connect(Setup.valueOf(setup), address)) {
      System.out.println("connected");
      try (Lease lease = client.lock("first").tryAcquire(Duration.ZERO).orElseThrow()) {
        System.out.println("result: acquired for " + lease.remaining().toMillis());
      }
    } catch (HoldfastException failure) {
      System.out.println("result: " + failure);
    }
  }

  private static LockClient connect(Setup setup, String address) {
    String url = address + (address.contains("?") ? "&" : "?") + TIMEOUTS;
    return switch (setup) {
      case URL -> LockClient.builder(url).connect();
      case LAZY -> LockClient.builder(url).lazyConnect(true).connect();
      case LOGIN_TIMEOUT -> builder(withLoginTimeout(address)).connect();
      case POOL -> builder(pool(address)).connect();
    };
  }

  private static LockClientBuilder builder(DataSource source) {
    return JdbcLocks.builder(source, Map.of("timeout", "1s", "connectTimeout", "1s"));
  }

  private static DataSource withLoginTimeout(String url) {
    PGSimpleDataSource source = new PGSimpleDataSource();
    source.setUrl(url);
    source.setLoginTimeout(1);
    return source;
  }

  private static DataSource pool(String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    return pool;
  }
}
