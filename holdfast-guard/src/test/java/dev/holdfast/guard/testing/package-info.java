/**
 * Fixtures for the tests of the transaction fence, and its generator of programs and wrappers. The
 * Spring Boot starters compile this folder too. It may use spring-jdbc, but no Spring context.
 */
package dev.holdfast.guard.testing;
