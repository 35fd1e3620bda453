package dev.holdfast.verification.recipes;

import dev.holdfast.spring.Locked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class AccountTransfers {
  @Autowired AccountRepository accounts;

  @Locked(
      names = {"account:#{#from}", "account:#{#to}"},
      fenced = true)
  @Transactional
  public void transfer(long from, long to, long cents) {
    accounts.findById(from).orElseThrow().add(-cents); // throws if the balance is too low
    accounts.findById(to).orElseThrow().add(cents);
  }
}
