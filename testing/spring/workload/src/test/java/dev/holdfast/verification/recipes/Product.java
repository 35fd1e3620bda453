package dev.holdfast.verification.recipes;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Product {
  @Id long id;
  private int stock;

  boolean takeOne() {
    if (stock == 0) {
      return false;
    }
    stock--;
    return true;
  }
}
