package com.example.orders;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import org.springframework.stereotype.Service;

@Service
public class Orders {

  /** Serializes the payments of an order across all instances of the application. */
  @Locked(name = "order:#{#id}", waitFor = "2s")
  public String pay(String id) {
    Lease lease = Locks.currentLease().orElseThrow();
    return "order " + id + " is paid under token " + lease.fencingToken();
  }
}
