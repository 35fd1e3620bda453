package dev.holdfast.verification.recipes;

import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

@Service
class TimedCharges {
  @Autowired HoldfastTemplate holdfast;
  @Autowired TransactionTemplate transaction;
  @Autowired AccountRepository accounts;

  /** Returns false if the lock stayed busy. */
  public boolean tryCharge(long id, long cents) {
    return holdfast
        .lock("account:" + id)
        .waitFor(Duration.ofSeconds(5))
        .fenced()
        .inTransaction(transaction)
        .tryRun(() -> accounts.findById(id).orElseThrow().add(-cents));
  }
}
