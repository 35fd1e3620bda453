/**
 * Building blocks shared by the stores of this project: event delivery, the session life cycle and
 * futures. Internal: not public API, and exported only for our other modules.
 */
@NullMarked
package dev.holdfast.store.support;

import org.jspecify.annotations.NullMarked;
