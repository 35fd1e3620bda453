/**
 * Contract tests that call a store's SPI directly, without a {@code LockClient}: sessions, requests
 * and grants.
 */
@NullMarked
package dev.holdfast.tck.session;

import org.jspecify.annotations.NullMarked;
