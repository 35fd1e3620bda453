package dev.holdfast.verification.bank.service;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** A bank account. It has no version column, so only the lock protects the balance. */
@Entity
class Account {

  @Id private long id;
  private long balance;

  void add(long amount) {
    balance += amount;
  }

  @Override
  public String toString() {
    return "account " + id + " with " + balance;
  }
}
