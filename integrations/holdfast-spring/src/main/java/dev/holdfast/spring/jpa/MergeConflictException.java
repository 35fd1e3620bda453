package dev.holdfast.spring.jpa;

/** An entity cannot be brought up to date without losing a change. */
final class MergeConflictException extends Exception {

  private static final long serialVersionUID = 1L;

  private final String entityName;
  private final transient Object id;

  /** {@code problem} continues a sentence whose subject is the entity. */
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
