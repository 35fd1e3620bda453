package dev.holdfast.spring.held;

import dev.holdfast.spring.jpa.EntityWatch;
import dev.holdfast.spring.jpa.PersistenceContexts;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tells whether a call has left work to its caller's transaction that no statement has shown yet: a
 * changed entity or a callback. Confined to the calling thread. Needs spring-tx.
 */
final class DeferredWrites {
  /** Comparing more entities for each call would make a loop over them quadratic. */
  private static final int MAX_ENTITIES = 200;

  /** Their callbacks only manage resources. */
  private static final Pattern INFRASTRUCTURE =
      Pattern.compile(
          "(dev\\.holdfast\\.spring\\.(held|jpa|report)|org\\.mybatis\\.spring"
              + "|org\\.springframework\\.(jdbc\\.datasource|orm\\.jpa))\\.[^.]*");

  private static final ClassValue<Boolean> MAY_WRITE =
      new ClassValue<>() {
        @Override
        protected Boolean computeValue(Class<?> type) {
          return !INFRASTRUCTURE.matcher(type.getName()).matches();
        }
      };

  /** Whether the transaction can have writes that neither a proxy nor this class sees. */
  private final boolean isOpaque;

  private final long callbacks;
  private final boolean hasManyEntities;
  private final @Nullable EntityWatch entities;

  /** Begins to watch the thread's open transaction. */
  DeferredWrites(LockedTransaction transaction) {
    isOpaque = !transaction.showsStatements();
    callbacks = countCallbacks();
    hasManyEntities = PersistenceContexts.countEntities() > MAX_ENTITIES;
    entities = isOpaque || hasManyEntities ? null : PersistenceContexts.watchTransaction();
  }

  private static long countCallbacks() {
    return TransactionSynchronizationManager.isSynchronizationActive()
        ? TransactionSynchronizationManager.getSynchronizations().stream()
            .filter(it -> MAY_WRITE.get(it.getClass()))
            .count()
        : 0;
  }

  boolean mayExist() {
    return isOpaque
        || hasManyEntities
        || countCallbacks() > callbacks
        || (entities != null && entities.mayHaveChanges());
  }

  void end() {
    if (entities != null) {
      entities.end();
    }
  }
}
