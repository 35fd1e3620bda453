/**
 * Applications with a starter, real servers and everything that a service usually has. Both lines
 * of Spring Boot compile and run these tests, each against its own starter.
 */
package dev.holdfast.spring.starter;
