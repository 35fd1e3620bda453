package dev.holdfast.verification.recipes;

import static java.util.concurrent.TimeUnit.SECONDS;

import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class PortedSales {
  @Autowired HoldfastTemplate holdfast; // was RedissonClient
  @Autowired ProductRepository products;

  @Transactional
  public boolean sell(long id) throws InterruptedException {
    HoldfastLock lock = holdfast.getLock("product:" + id).fenced(); // was RLock
    if (!lock.tryLock(5, SECONDS)) {
      return false;
    }
    try {
      return products.findById(id).orElseThrow().takeOne();
    } finally {
      lock.unlock(); // takes effect after the commit
    }
  }
}
