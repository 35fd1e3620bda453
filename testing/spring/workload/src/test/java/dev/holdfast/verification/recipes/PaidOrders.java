package dev.holdfast.verification.recipes;

import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.stereotype.Service;
import org.springframework.transaction.annotation.Isolation;
import org.springframework.transaction.annotation.Transactional;

@Service
class PaidOrders {
  @Autowired NestedCharges charges;
  @Autowired ProductRepository products;
  @Autowired PurchaseRepository purchases;

  @Transactional(isolation = Isolation.READ_COMMITTED)
  public void order(long productId, long customerId, long cents) {
    Product product = products.findById(productId).orElseThrow();
    charges.charge(customerId, cents); // the lock is now held until this transaction ends
    purchases.save(new Purchase(product.id, customerId));
  }
}
