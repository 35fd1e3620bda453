package com.example.coupons;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

@ResponseStatus(HttpStatus.NOT_FOUND)
class UnknownCampaignException extends RuntimeException {

  UnknownCampaignException(long campaignId) {
    super("Campaign " + campaignId + " does not exist");
  }
}
