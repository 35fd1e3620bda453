package com.example.coupons;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

@Entity
class Campaign {

  @Id private long id;
  private int stock;

  protected Campaign() {}

  Coupon issueTo(String customer) {
    if (stock <= 0) {
      throw new SoldOutException(id);
    }
    stock--;
    return new Coupon(id, customer);
  }
}
