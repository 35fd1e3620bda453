package dev.holdfast.verification.recipes;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.List;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.support.TransactionTemplate;

@Service
class LongImport {
  @Autowired TransactionTemplate transaction;

  @Locked(name = "import", atMost = "30m", onLost = Locked.OnLost.INTERRUPT, fenced = true)
  public void importAll(List<Runnable> batches) {
    Lease lease = Locks.currentLease().orElseThrow();
    for (Runnable batch : batches) {
      lease.requireRemaining(Duration.ZERO); // throws if the lock is lost; needs no round trip
      transaction.executeWithoutResult(status -> batch.run());
    }
  }
}
