package dev.holdfast.spring.starter.setups;

import dev.holdfast.spring.Locked;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** A deposit in three styles. Each runs a callback between its read and its write. */
class Accounts {

  private final Balances balances;
  private final TransactionTemplate readOnly;
  private final TransactionTemplate writable;

  Accounts(Balances balances, PlatformTransactionManager manager) {
    this.balances = balances;
    writable = new TransactionTemplate(manager);
    readOnly = new TransactionTemplate(manager);
    readOnly.setReadOnly(true);
  }

  @Locked(name = "account:#{#id}", fenced = true)
  @Transactional
  public void deposit(long id, long amount, Runnable afterRead) {
    long balance = balances.read(id);
    afterRead.run();
    balances.write(id, balance + amount);
  }

  @Locked(name = "account:#{#id}", fenced = true)
  public void depositWithAutoCommit(long id, long amount, Runnable afterRead) {
    long balance = balances.read(id);
    afterRead.run();
    balances.write(id, balance + amount);
  }

  @Locked(name = "account:#{#id}", fenced = true)
  @Transactional(readOnly = true)
  public long balance(long id) {
    return balances.read(id);
  }

  /** Uses the transactions of a repository's {@code findById} and {@code save}. */
  @Locked(name = "account:#{#id}", fenced = true)
  public void depositInTwoTransactions(long id, long amount, Runnable afterRead) {
    long balance = readOnly.execute(status -> balances.read(id));
    afterRead.run();
    writable.executeWithoutResult(status -> balances.write(id, balance + amount));
  }
}
