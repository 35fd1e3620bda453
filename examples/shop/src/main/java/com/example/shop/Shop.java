package com.example.shop;

import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

/** Sells each unit once, and never charges for an item that is out of stock. */
@Service
public class Shop {

  private final JdbcTemplate database;
  private final TransactionTemplate transactions;
  private final TransactionTemplate reads;
  private final Payments payments;

  Shop(JdbcTemplate database, TransactionTemplate transactions, Payments payments) {
    this.database = database;
    this.transactions = transactions;
    this.reads = new TransactionTemplate(transactions.getTransactionManager());
    reads.setReadOnly(true);
    this.payments = payments;
  }

  /**
   * The lock spans the stock check, the payment and the write. A single transaction would keep its
   * rows locked for as long as the external payment service takes.
   *
   * <p>Both transactions are fenced. The first is read-only, so a rollback of the second means that
   * nothing was written.
   */
  @Locked(name = "item:#{#item}", fenced = true)
  public String buy(String item, String customer) {
    int stock =
        reads.execute(
            status ->
                database.queryForObject(
                    "SELECT stock FROM item WHERE name = ?", Integer.class, item));
    if (stock == 0) {
      throw new SoldOutException(item);
    }
    String payment = payments.charge(customer, item);
    try {
      transactions.executeWithoutResult(status -> record(item, customer, payment, stock - 1));
    } catch (FencedRollbackException lockLost) {
      // This process was paused and lost the lock; another one may have sold the last unit.
      payments.refund(payment);
      throw lockLost;
    }
    return payment;
  }

  private void record(String item, String customer, String payment, int stock) {
    database.update("UPDATE item SET stock = ? WHERE name = ?", stock, item);
    database.update("INSERT INTO purchase VALUES (?, ?, ?)", payment, item, customer);
  }
}
