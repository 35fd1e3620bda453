/** Orders and checks the other advice of locked methods, such as retries. Not public API. */
@NullMarked
package dev.holdfast.spring.advice;

import org.jspecify.annotations.NullMarked;
