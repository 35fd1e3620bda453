package dev.holdfast.verification.recipes;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Account {
  @Id private long id;
  private long balance;

  void add(long cents) {
    if (balance + cents < 0) {
      throw new IllegalStateException("Account " + id + " has too little money");
    }
    balance += cents;
  }
}
