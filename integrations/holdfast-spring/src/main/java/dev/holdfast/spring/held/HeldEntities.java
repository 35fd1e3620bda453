package dev.holdfast.spring.held;

/** The JPA entities that code uses during an explicit hold. Confined to the hold's thread. */
public interface HeldEntities {

  /** Whether {@link #end} may discard a change. */
  boolean hasChanges();

  /**
   * Discards the changes that were not saved during the hold, and throws if there were any. After a
   * loss it throws nothing, and a further call discards the changes that were made meanwhile.
   */
  void end();

  /** Makes {@link #end} leave the entities alone. */
  void stopWatching();
}
