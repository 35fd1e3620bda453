/**
 * Keeps a lock held until reactive work that was cancelled can no longer write. Internal; needs
 * Reactor.
 */
@NullMarked
package dev.holdfast.spring.reactive;

import org.jspecify.annotations.NullMarked;
