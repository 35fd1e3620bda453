package dev.holdfast.verification.recipes;

import dev.holdfast.spring.Locked;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Transactional;

@Service
class StockSales {
  @Autowired ProductRepository products;
  @Autowired PurchaseRepository purchases;

  @Locked(name = "product:#{#productId}", waitFor = "10s", fenced = true)
  @Transactional
  public boolean sell(long productId, long customerId) {
    Product product = products.findById(productId).orElseThrow();
    if (purchases.existsByProductIdAndCustomerId(productId, customerId) || !product.takeOne()) {
      return false;
    }
    purchases.save(new Purchase(productId, customerId));
    return true;
  }
}
