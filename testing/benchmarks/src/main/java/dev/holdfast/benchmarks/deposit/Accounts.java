package dev.holdfast.benchmarks.deposit;

import dev.holdfast.Lease;
import dev.holdfast.guard.spring.JdbcTemplateGuard;
import dev.holdfast.spring.Locked;
import java.util.Objects;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Each method reads a balance, adds to it and writes it, in one transaction. */
@Transactional
class Accounts {

  static final long AMOUNT = 5;
  static final String READ = "SELECT balance FROM account WHERE id = ?";

  private final JdbcTemplate jdbc;

  Accounts(JdbcTemplate jdbc) {
    this.jdbc = jdbc;
  }

  public void depositWithoutLock(long id) {
    deposit(READ, id);
  }

  public void depositForUpdate(long id) {
    deposit(READ + " FOR UPDATE", id);
  }

  @Locked(name = "account:#{#id}")
  public void depositLocked(long id) {
    deposit(READ, id);
  }

  @Locked(name = "account:#{#id}", fenced = true)
  public void depositFenced(long id) {
    deposit(READ, id);
  }

  public void depositGuarded(long id, JdbcTemplateGuard guard, Lease lease) {
    guard.check(lease);
    deposit(READ, id);
  }

  private void deposit(String read, long id) {
    long balance = Objects.requireNonNull(jdbc.queryForObject(read, Long.class, id));
    jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance + AMOUNT, id);
  }
}
