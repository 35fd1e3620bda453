package com.example.coupons;

import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ResponseStatus;

@ResponseStatus(HttpStatus.GONE)
class SoldOutException extends RuntimeException {

  SoldOutException(long campaignId) {
    super("Campaign " + campaignId + " is sold out");
  }
}
