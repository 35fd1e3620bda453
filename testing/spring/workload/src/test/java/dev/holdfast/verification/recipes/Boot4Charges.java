package dev.holdfast.verification.recipes;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.PartialCommitException;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.resilience.annotation.EnableResilientMethods;
import org.springframework.resilience.annotation.Retryable;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
@EnableResilientMethods // once per application
class Boot4Charges {
  @Autowired AccountRepository accounts;

  @Retryable(
      includes = {LockNotAcquiredException.class, FencedRollbackException.class},
      excludes = PartialCommitException.class,
      maxRetries = 2,
      delay = 200)
  @Locked(name = "account:#{#id}", waitFor = "1s", fenced = true)
  @Transactional
  public void charge(long id, long cents) {
    accounts.findById(id).orElseThrow().add(-cents);
  }
}
