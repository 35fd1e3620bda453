package dev.holdfast.verification.compat;

import com.zaxxer.hikari.HikariDataSource;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.sql.Connection;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.LazyConnectionDataSourceProxy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionTemplate;

/** A {@link SpringDepositor} whose data sources are Hikari pools. */
public final class PooledDepositor implements Depositor {
  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();

  /** A second URL, after a space, is that of a replica from which deposits read the balance. */
  public PooledDepositor(String databaseUrls, String storeUri) {
    String[] urls = databaseUrls.split(" ", -1);
    context.registerBean("primary", HikariDataSource.class, () -> pool(urls[0]));
    if (urls.length == 1) {
      context.register(SpringDepositor.Accounts.class);
    } else {
      context.registerBean("replica", HikariDataSource.class, () -> pool(urls[1]));
      context.registerBean("router", DataSource.class, this::router, it -> it.setPrimary(true));
      context.register(ReplicatedAccounts.class);
    }
    context.registerBean(LockClient.class, () -> LockClient.connect(storeUri));
    context.register(SpringDepositor.Application.class);
    context.refresh();
  }

  private static HikariDataSource pool(String url) {
    HikariDataSource pool = new HikariDataSource();
    pool.setJdbcUrl(url);
    pool.setMinimumIdle(0);
    return pool;
  }

  private DataSource router() {
    var router = new LazyConnectionDataSourceProxy(context.getBean("primary", DataSource.class));
    router.setReadOnlyDataSource(context.getBean("replica", DataSource.class));
    return router;
  }

  @Override
  public void deposit(String account, Consumer<String> onStep) {
    context.getBean(SpringDepositor.Accounts.class).deposit(account, onStep);
  }

  @Override
  public void close() {
    context.close();
  }

  public static class ReplicatedAccounts extends SpringDepositor.Accounts {
    private final JdbcTemplate jdbc;
    private final TransactionTemplate reads;
    private final TransactionTemplate writes;

    public ReplicatedAccounts(DataSource database, PlatformTransactionManager manager) {
      super(database, manager);
      jdbc = new JdbcTemplate(database);
      writes = new TransactionTemplate(manager);
      reads = new TransactionTemplate(manager);
      reads.setReadOnly(true);
    }

    @Override
    @Locked(name = "#{#p0}", waitFor = "30s", fenced = true)
    public void deposit(String account, Consumer<String> onStep) {
      Lease lease = Locks.currentLease().orElseThrow();
      Depositor.reach(LOCKED, onStep, lease);
      long balance =
          reads.execute(status -> jdbc.execute((Connection it) -> Depositor.balance(it, account)));
      Depositor.reach(READ, onStep, lease);
      writes.executeWithoutResult(status ->
          jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance + 1, account));
    }
  }
}
