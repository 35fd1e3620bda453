package dev.holdfast.spring.guarantees;

import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.PostLoad;
import jakarta.persistence.PreUpdate;
import jakarta.persistence.Transient;
import java.util.HashSet;
import java.util.Set;

/** The row that the holders of a lock read and write. */
@Entity
class Account {
  @Id int id;
  int balance;
  int credit;
  @ElementCollection Set<String> tags = new HashSet<>();
  @Transient Runnable onFlush = () -> {};
  @Transient Runnable onLoad = () -> {};

  @PostLoad
  void afterLoad() {
    onLoad.run();
  }

  @PreUpdate
  void beforeUpdate() {
    onFlush.run();
  }
}
