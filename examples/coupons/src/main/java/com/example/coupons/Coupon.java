package com.example.coupons;

import jakarta.persistence.Entity;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;

@Entity
class Coupon {

  @Id
  @GeneratedValue(strategy = GenerationType.IDENTITY)
  private long id;

  private long campaignId;
  private String customer = "";

  protected Coupon() {}

  Coupon(long campaignId, String customer) {
    this.campaignId = campaignId;
    this.customer = customer;
  }

  public long getId() {
    return id;
  }

  public long getCampaignId() {
    return campaignId;
  }

  public String getCustomer() {
    return customer;
  }
}
