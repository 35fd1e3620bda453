package dev.holdfast.verification.bank.service;

import dev.holdfast.spring.Locked;
import org.springframework.context.annotation.Profile;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

/**
 * Locks both accounts, the lower id first, and books a transfer. Each lock needs its own bean,
 * because {@code @Locked} applies only to calls through a Spring proxy. Each bean has three
 * variants, because the attributes of an annotation cannot be configured at run time.
 */
interface TransferService {

  String LOWER = "account:#{#request.lowerAccount()}";
  String HIGHER = "account:#{#request.higherAccount()}";

  void transfer(TransferRequest request);

  @Service
  @Profile("!unfenced & !unprotected")
  class Fenced implements TransferService {
    private final FencedInner inner;

    Fenced(FencedInner inner) {
      this.inner = inner;
    }

    @Override
    @Locked(name = LOWER, fenced = true)
    public void transfer(TransferRequest request) {
      inner.transfer(request);
    }
  }

  @Service
  @Profile("!unfenced & !unprotected")
  class FencedInner {
    private final Ledger ledger;

    FencedInner(Ledger ledger) {
      this.ledger = ledger;
    }

    @Locked(name = HIGHER, fenced = true)
    @Transactional
    public void transfer(TransferRequest request) {
      ledger.book(request);
    }
  }

  @Service
  @Profile("unfenced")
  class Unfenced implements TransferService {
    private final UnfencedInner inner;

    Unfenced(UnfencedInner inner) {
      this.inner = inner;
    }

    @Override
    @Locked(name = LOWER)
    public void transfer(TransferRequest request) {
      inner.transfer(request);
    }
  }

  @Service
  @Profile("unfenced")
  class UnfencedInner {
    private final Ledger ledger;

    UnfencedInner(Ledger ledger) {
      this.ledger = ledger;
    }

    @Locked(name = HIGHER)
    @Transactional
    public void transfer(TransferRequest request) {
      ledger.book(request);
    }
  }

  @Service
  @Profile("unprotected")
  class Unprotected implements TransferService {
    private final UnprotectedInner inner;

    Unprotected(UnprotectedInner inner) {
      this.inner = inner;
    }

    @Override
    @Locked(name = LOWER, onLost = Locked.OnLost.LOG)
    public void transfer(TransferRequest request) {
      inner.transfer(request);
    }
  }

  @Service
  @Profile("unprotected")
  class UnprotectedInner {
    private final Ledger ledger;

    UnprotectedInner(Ledger ledger) {
      this.ledger = ledger;
    }

    @Locked(name = HIGHER, onLost = Locked.OnLost.LOG)
    @Transactional
    public void transfer(TransferRequest request) {
      ledger.book(request);
    }
  }
}
