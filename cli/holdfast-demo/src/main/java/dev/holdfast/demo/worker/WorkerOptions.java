package dev.holdfast.demo.worker;

import java.util.Map;

/**
 * The configuration of a worker process. It is passed in environment variables, because the
 * addresses may contain passwords.
 *
 * @param name the worker's name
 * @param naive whether it uses the naive lock
 * @param guarded whether the database checks its fencing token
 * @param store the address of the lock store
 * @param database the JDBC URL of the counter's database
 * @param lock the lock's name
 * @param ttlMillis how long a lock lasts without renewal
 */
public record WorkerOptions(
    String name,
    boolean naive,
    boolean guarded,
    String store,
    String database,
    String lock,
    long ttlMillis) {

  private static final String PREFIX = "HOLDFAST_DEMO_";

  WorkerOptions withLock(String other) {
    return new WorkerOptions(name, naive, guarded, store, database, other, ttlMillis);
  }

  /** Encodes the options as environment variables. */
  public Map<String, String> toEnvironment() {
    return Map.of(
        PREFIX + "NAME", name,
        PREFIX + "NAIVE", Boolean.toString(naive),
        PREFIX + "GUARDED", Boolean.toString(guarded),
        PREFIX + "STORE", store,
        PREFIX + "DATABASE", database,
        PREFIX + "LOCK", lock,
        PREFIX + "TTL", Long.toString(ttlMillis));
  }

  static WorkerOptions fromEnvironment(Map<String, String> environment) {
    return new WorkerOptions(
        value(environment, "NAME"),
        Boolean.parseBoolean(value(environment, "NAIVE")),
        Boolean.parseBoolean(value(environment, "GUARDED")),
        value(environment, "STORE"),
        value(environment, "DATABASE"),
        value(environment, "LOCK"),
        Long.parseLong(value(environment, "TTL")));
  }

  private static String value(Map<String, String> environment, String name) {
    String value = environment.get(PREFIX + name);
    if (value == null) {
      throw new IllegalStateException(
          "A worker must be started by a demo: " + PREFIX + name + " is not set");
    }
    return value;
  }

  /** Omits the addresses, which may contain passwords. */
  @Override
  public String toString() {
    return "worker " + name;
  }
}
