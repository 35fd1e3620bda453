package dev.holdfast.verification.bank.service;

import jakarta.persistence.EntityManager;
import org.springframework.stereotype.Component;

/** The read-modify-write of a transfer. The caller provides the locks and the transaction. */
@Component
class Ledger {

  private final AccountRepository accounts;
  private final EntityManager entityManager;
  private final BreakpointGate gate;

  Ledger(AccountRepository accounts, EntityManager entityManager, BreakpointGate gate) {
    this.accounts = accounts;
    this.entityManager = entityManager;
    this.gate = gate;
  }

  void book(TransferRequest request) {
    Account payer = accounts.findById(request.payer()).orElseThrow();
    Account payee = accounts.findById(request.payee()).orElseThrow();
    payer.add(-request.amount());
    payee.add(request.amount());
    entityManager.persist(new Transfer(request));

    Runnable wait = () -> gate.await(request.id());
    switch (request.breakpoint()) {
      case NONE -> {}
      case BEFORE_FLUSH -> wait.run();
      case AFTER_FLUSH -> {
        accounts.flush();
        wait.run();
      }
      case BEFORE_COMMIT -> BreakpointDriver.beforeCommit(wait);
    }
  }
}
