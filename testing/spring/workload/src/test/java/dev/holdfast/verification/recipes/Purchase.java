package dev.holdfast.verification.recipes;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;

@Entity
class Purchase {
  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  Long id;

  long productId;
  long customerId;

  Purchase() {}

  Purchase(long productId, long customerId) {
    this.productId = productId;
    this.customerId = customerId;
  }
}
