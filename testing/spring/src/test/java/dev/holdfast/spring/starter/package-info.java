/**
 * Integration tests of applications that use a starter, real servers and a typical service's
 * dependencies. They are compiled and run for both Spring Boot 3 and 4, each with its own starter.
 */
package dev.holdfast.spring.starter;
