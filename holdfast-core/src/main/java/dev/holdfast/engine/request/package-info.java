/** Calls to the store: ordering, retries and queries. */
@NullMarked
package dev.holdfast.engine.request;

import org.jspecify.annotations.NullMarked;
