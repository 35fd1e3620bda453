package dev.holdfast.verification.recipes;

import org.springframework.data.jpa.repository.JpaRepository;

interface PurchaseRepository extends JpaRepository<Purchase, Long> {
  boolean existsByProductIdAndCustomerId(long productId, long customerId);
}
