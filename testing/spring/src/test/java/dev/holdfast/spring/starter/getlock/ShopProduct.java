package dev.holdfast.spring.starter.getlock;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity(name = "product")
class ShopProduct {
  @Id String id;
  int sold;
}
