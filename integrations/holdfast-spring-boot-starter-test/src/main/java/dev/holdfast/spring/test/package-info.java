/** In-memory locks and test-managed transactions for application tests. */
@NullMarked
package dev.holdfast.spring.test;

import org.jspecify.annotations.NullMarked;
