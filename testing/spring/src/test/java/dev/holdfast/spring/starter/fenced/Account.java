package dev.holdfast.spring.starter.fenced;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PreUpdate;

@Entity(name = "account")
class Account {
  @Id String id;
  int balance;
  transient Runnable onFlush = () -> {};

  @PreUpdate
  void flushing() {
    onFlush.run();
  }
}
