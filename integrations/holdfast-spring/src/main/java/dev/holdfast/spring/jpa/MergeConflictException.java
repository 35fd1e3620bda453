package dev.holdfast.spring.jpa;

/**
 * Thrown if a JPA entity cannot be updated to the current database state without losing a change.
 */
final class MergeConflictException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String entityName;
  private final transient Object id;

  /**
   * Creates an exception whose message is the entity's name and id followed by {@code problem},
   * such as "has been deleted".
   */
  MergeConflictException(String entityName, Object id, String problem) {
    super(entityName + " with id " + id + " " + problem, null, false, false);
    this.entityName = entityName;
    this.id = id;
  }

  String entityName() {
    return entityName;
  }

  Object id() {
    return id;
  }
}
