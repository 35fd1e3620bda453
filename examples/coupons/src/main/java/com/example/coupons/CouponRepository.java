package com.example.coupons;

import org.springframework.data.repository.CrudRepository;

interface CouponRepository extends CrudRepository<Coupon, Long> {}
