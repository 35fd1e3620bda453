/** Sells a limited stock of coupons. */
@NullMarked
package com.example.coupons;

import org.jspecify.annotations.NullMarked;
