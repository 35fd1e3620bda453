package dev.holdfast.verification.recipes;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

@Service
class FormSubmissions {
  @Autowired TransactionTemplate transaction;

  @Locked(name = "submit:#{#formId}", atLeast = "1m", waitFor = "0")
  public void submit(long formId, Runnable save) {
    try {
      transaction.executeWithoutResult(status -> save.run());
    } catch (RuntimeException failure) {
      Locks.currentLease().orElseThrow().holdAtLeast(Duration.ZERO); // allows a new attempt
      throw failure;
    }
  }
}
