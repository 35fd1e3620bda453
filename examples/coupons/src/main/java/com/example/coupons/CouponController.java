package com.example.coupons;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.FencedRollbackException;
import org.springframework.http.HttpStatus;
import org.springframework.web.bind.annotation.ExceptionHandler;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.ResponseStatus;
import org.springframework.web.bind.annotation.RestController;

@RestController
class CouponController {

  private final CouponSales sales;

  CouponController(CouponSales sales) {
    this.sales = sales;
  }

  @PostMapping("/campaigns/{campaignId}/coupons")
  @ResponseStatus(HttpStatus.CREATED)
  Coupon buy(@PathVariable long campaignId, @RequestParam String customer) {
    return sales.sell(campaignId, customer);
  }

  /** Neither exception leaves a coupon behind, so the customer can safely try again. */
  @ExceptionHandler({LockNotAcquiredException.class, FencedRollbackException.class})
  @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
  String busy() {
    return "This campaign is in high demand, please try again";
  }
}
