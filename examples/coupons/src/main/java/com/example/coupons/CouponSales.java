package com.example.coupons;

import dev.holdfast.spring.HoldfastTemplate;
import java.time.Duration;
import org.springframework.stereotype.Service;

@Service
class CouponSales {

  private final HoldfastTemplate holdfast;
  private final CouponIssuer issuer;

  CouponSales(HoldfastTemplate holdfast, CouponIssuer issuer) {
    this.holdfast = holdfast;
    this.issuer = issuer;
  }

  /** Not transactional: the issuer's transaction must begin and commit inside the lock. */
  Coupon sell(long campaignId, String customer) {
    return holdfast
        .lock("campaign:" + campaignId)
        .waitFor(Duration.ofSeconds(5))
        .fenced()
        .call(() -> issuer.issue(campaignId, customer));
  }
}
