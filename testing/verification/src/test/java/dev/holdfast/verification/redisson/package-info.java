/** Runs {@code layout=redisson} against real Redisson processes. */
package dev.holdfast.verification.redisson;
