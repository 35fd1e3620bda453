package dev.holdfast.spring.boot3;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.PartialCommitException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.retry.annotation.Backoff;
import org.springframework.retry.annotation.EnableRetry;
import org.springframework.retry.annotation.Retryable;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
@EnableRetry // once per application
class Boot3Charges {
  @Autowired JdbcTemplate jdbc;

  @Retryable(
      retryFor = {LockNotAcquiredException.class, FencedRollbackException.class},
      noRetryFor = PartialCommitException.class,
      maxAttempts = 3,
      backoff = @Backoff(200))
  @Locked(name = "account:#{#id}", waitFor = "1s", fenced = true)
  @Transactional
  public void charge(long id, long cents) {
    long balance = jdbc.queryForObject("SELECT balance FROM account WHERE id = ?", Long.class, id);
    jdbc.update("UPDATE account SET balance = ? WHERE id = ?", balance - cents, id);
  }
}
