package dev.holdfast.verification.recipes;

import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.support.TransactionTemplate;

@Service
class PortedCharges {
  @Autowired HoldfastTemplate holdfast;
  @Autowired PlatformTransactionManager manager;
  @Autowired AccountRepository accounts;

  public boolean tryCharge(long id, long cents) {
    var ownTransaction = new TransactionTemplate(manager);
    ownTransaction.setPropagationBehavior(TransactionDefinition.PROPAGATION_REQUIRES_NEW);
    return holdfast
        .lock("account:" + id)
        .waitFor(Duration.ofSeconds(5))
        .inTransaction(ownTransaction)
        .tryRun(() -> accounts.findById(id).orElseThrow().add(-cents));
  }
}
