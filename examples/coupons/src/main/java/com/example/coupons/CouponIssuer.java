package com.example.coupons;

import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class CouponIssuer {

  private final CampaignRepository campaigns;
  private final CouponRepository coupons;

  CouponIssuer(CampaignRepository campaigns, CouponRepository coupons) {
    this.campaigns = campaigns;
    this.coupons = coupons;
  }

  /** Reads the stock and writes it back, so the caller must hold the campaign's lock. */
  @Transactional
  public Coupon issue(long campaignId, String customer) {
    Campaign campaign =
        campaigns.findById(campaignId).orElseThrow(() -> new UnknownCampaignException(campaignId));
    return coupons.save(campaign.issueTo(customer));
  }
}
