package dev.holdfast.spring.jpa;

import java.util.Collection;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.Set;
import org.hibernate.Hibernate;
import org.jspecify.annotations.Nullable;

/**
 * The objects passed to a {@code @Locked} method, compared by identity. The refresh of JPA entities
 * treats them specially, because the method can modify an entity or collection argument directly,
 * without loading it again under the lock.
 */
final class Arguments {

  private final @Nullable Object[] arguments;
  private @Nullable Set<Object> argumentObjects;

  Arguments(@Nullable Object[] arguments) {
    this.arguments = arguments;
  }

  /** Whether the object is an argument, or an element of a collection or array argument. */
  boolean contains(Object object) {
    if (argumentObjects == null) {
      argumentObjects = Collections.newSetFromMap(new IdentityHashMap<>());
      for (Object argument : arguments) {
        add(argumentObjects, argument);
        if (argument instanceof Collection<?> elements && Hibernate.isInitialized(elements)) {
          for (Object element : elements) {
            add(argumentObjects, element);
          }
        } else if (argument instanceof Object[] elements) {
          for (Object element : elements) {
            add(argumentObjects, element);
          }
        }
      }
    }
    return argumentObjects.contains(object);
  }

  private static void add(Set<Object> argumentObjects, @Nullable Object object) {
    if (object != null && Hibernate.isInitialized(object)) {
      argumentObjects.add(Hibernate.unproxy(object));
    }
  }
}
