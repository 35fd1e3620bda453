package dev.holdfast.spring;

/**
 * Settings for {@linkplain Locked#fenced fenced} methods, whose commits are checked against their
 * lock's fencing token. Without Spring Boot, declare a bean of this type to change the default.
 *
 * @param initializeSchema when to create the guard table, which stores each lock's highest fencing
 *     token
 */
public record FencingSettings(InitializeSchema initializeSchema) {

  /** When to create the guard table. Only applications that fence create it. */
  public enum InitializeSchema {
    /** In every database in which fenced methods need it. */
    ALWAYS,
    /** Only in an in-memory H2 database. The default. */
    EMBEDDED,
    /** Never: a migration creates it. */
    NEVER
  }
}
