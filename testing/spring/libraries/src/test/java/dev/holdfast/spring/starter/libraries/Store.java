package dev.holdfast.spring.starter.libraries;

/** Where the locks are kept. */
enum Store {
  REDIS,
  SQL
}
