package dev.holdfast.verification.recipes;

import dev.holdfast.spring.Locked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

@Service
class NestedCharges {
  @Autowired AccountRepository accounts;

  @Locked(name = "account:#{#id}", fenced = true, release = Locked.Release.AFTER_TRANSACTION)
  @Transactional
  public void charge(long id, long cents) {
    accounts.findById(id).orElseThrow().add(-cents);
  }

  @Locked(name = "account:#{#id}", fenced = true)
  @Transactional(propagation = Propagation.REQUIRES_NEW)
  public void chargeSeparately(long id, long cents) {
    accounts.findById(id).orElseThrow().add(-cents);
  }
}
