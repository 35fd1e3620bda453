package com.example.shop;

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
class ShopController {

  private final Shop shop;

  ShopController(Shop shop) {
    this.shop = shop;
  }

  @PostMapping("/items/{item}/purchases")
  @ResponseStatus(HttpStatus.CREATED)
  String buy(@PathVariable String item, @RequestParam String customer) {
    return shop.buy(item, customer);
  }

  @ExceptionHandler({LockNotAcquiredException.class, FencedRollbackException.class})
  @ResponseStatus(HttpStatus.SERVICE_UNAVAILABLE)
  String busy() {
    return "This item is in high demand, please try again";
  }
}
