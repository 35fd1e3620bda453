/**
 * The workload of {@code dev/chaos spring}: money transfers through a JPA service under faults. It
 * is a module of its own, so that Spring Boot's library versions stay out of {@code verification}.
 *
 * <p>Without {@code --idle-timeout}, a transfer waits for the account rows that a paused instance
 * has flushed, and keeps its connection meanwhile. Ten such transactions ({@code --stalled 10})
 * therefore exhaust a healthy instance's pool, with or without fencing.
 */
@NullMarked
package dev.holdfast.verification.bank;

import org.jspecify.annotations.NullMarked;
