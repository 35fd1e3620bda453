package dev.holdfast.spring.starter.defaults;

import static dev.holdfast.spring.starter.defaults.Shops.READ;
import static dev.holdfast.spring.starter.defaults.Shops.WRITE;
import static org.springframework.transaction.support.TransactionSynchronizationManager.registerSynchronization;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop;
import java.sql.Connection;
import java.util.function.Consumer;
import javax.sql.DataSource;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.ExecutorType;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.jdbc.core.ConnectionCallback;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** The ways to read a count under a lock, and to write it plus one. */
enum Sale {
  /** With JPA, only the commit sends the write. */
  TRANSACTION,
  AUTO_COMMIT,
  FUNCTION,
  PROCEDURE,
  AFTER_COMMIT_CALLBACK,
  JDBC_TRANSACTION,
  JOOQ,
  JOOQ_AUTO_COMMIT,
  // The others lock inside a transaction of their caller.
  IN_CALLER,
  FUNCTION_IN_CALLER,
  BEFORE_COMMIT_IN_CALLER,
  MYBATIS_BATCH_IN_CALLER,
  JDBC_TRANSACTION_IN_CALLER;

  static void createRoutines(Database database, String url) {
    String update = "UPDATE product SET sold = n WHERE id = k";
    String function = "CREATE FUNCTION store_sold(n INT, k VARCHAR(40)) RETURNS INT ";
    String procedure = "CREATE PROCEDURE store_sold_too(n INT, k VARCHAR(40)) ";
    JdbcTemplate jdbc = Database.jdbc(url);
    if (database.isPostgresql()) {
      jdbc.execute(function + "LANGUAGE sql AS '" + update + " RETURNING sold'");
      jdbc.execute(procedure + "LANGUAGE sql AS '" + update + "'");
    } else if (database != Database.H2) {
      jdbc.execute(function + "DETERMINISTIC BEGIN " + update + "; RETURN n; END");
      jdbc.execute(procedure + update);
    }
  }

  /** Only the tests of Boot 4 have jOOQ. */
  boolean isAvailable() {
    return !name().startsWith("JOOQ") || ClassUtils.isPresent("org.jooq.impl.DSL", null);
  }

  boolean isInCaller() {
    return compareTo(IN_CALLER) >= 0;
  }

  /** Sells the product with the given lock around the read, and reaches each {@link Stall}. */
  void run(Shop shop, String id, Consumer<Runnable> lock) {
    if (this == JDBC_TRANSACTION_IN_CALLER) {
      inJdbcTransaction(shop, own -> lock.accept(() -> own.update(WRITE, next(own, id), id)));
    } else if (isInCaller()) {
      shop.transaction(() -> lock.accept(() -> underLock(shop, id)));
    } else {
      lock.accept(() -> underLock(shop, id));
    }
  }

  private void underLock(Shop shop, String id) {
    JdbcTemplate jdbc = Shops.jdbc(shop);
    switch (this) {
      case TRANSACTION -> shop.transaction(() -> shop.sell(id, Stall.AFTER_READ::reach));
      case AUTO_COMMIT, IN_CALLER -> shop.sell(id, Stall.AFTER_READ::reach);
      case FUNCTION, FUNCTION_IN_CALLER ->
          jdbc.queryForObject("SELECT store_sold(?, ?)", Integer.class, next(jdbc, id), id);
      case PROCEDURE -> jdbc.update("CALL store_sold_too(?, ?)", next(jdbc, id), id);
      case JDBC_TRANSACTION, JDBC_TRANSACTION_IN_CALLER ->
          inJdbcTransaction(shop, own -> own.update(WRITE, next(own, id), id));
      case JOOQ -> shop.transaction(() -> storeWithJooq(jdbc, next(jdbc, id), id));
      case JOOQ_AUTO_COMMIT -> storeWithJooq(jdbc, next(jdbc, id), id);
      case MYBATIS_BATCH_IN_CALLER -> batchMapper(shop).store(id, next(jdbc, id));
      case BEFORE_COMMIT_IN_CALLER -> {
        int sold = next(jdbc, id);
        registerSynchronization(
            new TransactionSynchronization() {
              @Override
              public void beforeCommit(boolean readOnly) {
                jdbc.update(WRITE, sold, id);
              }
            });
      }
      case AFTER_COMMIT_CALLBACK ->
          shop.transaction(() ->
              afterCommit(() -> shop.requiresNew(() -> shop.sell(id, Stall.AFTER_READ::reach))));
    }
  }

  static void afterCommit(ThrowingCallable work) {
    registerSynchronization(
        new TransactionSynchronization() {
          @Override
          public void afterCommit() {
            Shop.run(work);
          }
        });
  }

  private static int next(JdbcTemplate jdbc, String id) {
    int sold = jdbc.queryForObject(READ, Integer.class, id);
    Stall.AFTER_READ.reach();
    return sold + 1;
  }

  /** Spring knows nothing of this transaction. The pool rolls it back after a failure. */
  private static void inJdbcTransaction(Shop shop, Consumer<JdbcTemplate> work) {
    Shop.run(() -> {
      try (Connection connection = shop.bean(DataSource.class).getConnection()) {
        connection.setAutoCommit(false);
        work.accept(new JdbcTemplate(new SingleConnectionDataSource(connection, true)));
        connection.commit();
      }
    });
  }

  /** Its statements wait for the commit. */
  private static Shop.Products batchMapper(Shop shop) {
    var transactions = new SpringManagedTransactionFactory();
    var mybatis =
        new Configuration(new Environment("batch", transactions, shop.bean(DataSource.class)));
    mybatis.addMapper(Shop.Products.class);
    return new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(mybatis), ExecutorType.BATCH)
        .getMapper(Shop.Products.class);
  }

  private static void storeWithJooq(JdbcTemplate jdbc, int sold, String id) {
    jdbc.execute(
        (ConnectionCallback<Object>)
            connection -> {
              try {
                Class<?> dsl = Class.forName("org.jooq.impl.DSL");
                return Class.forName("org.jooq.DSLContext")
                    .getMethod("execute", String.class, Object[].class)
                    .invoke(
                        dsl.getMethod("using", Connection.class).invoke(null, connection),
                        WRITE,
                        new Object[] {sold, id});
              } catch (ReflectiveOperationException failure) {
                ReflectionUtils.handleReflectionException(failure);
                throw new LinkageError("jOOQ", failure);
              }
            });
  }
}
