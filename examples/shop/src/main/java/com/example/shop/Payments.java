package com.example.shop;

import org.springframework.beans.factory.annotation.Value;
import org.springframework.stereotype.Component;
import org.springframework.web.client.RestClient;

/** Client of an external payment service, which is slow and not part of our transactions. */
@Component
public class Payments {

  private final RestClient service;

  Payments(@Value("${shop.payments.url}") String url) {
    this.service = RestClient.create(url);
  }

  /** Charges the customer and returns the payment number. */
  String charge(String customer, String item) {
    return service
        .post()
        .uri("/payments?customer={customer}&item={item}", customer, item)
        .retrieve()
        .body(String.class);
  }

  void refund(String payment) {
    service.delete().uri("/payments?number={payment}", payment).retrieve().toBodilessEntity();
  }
}
