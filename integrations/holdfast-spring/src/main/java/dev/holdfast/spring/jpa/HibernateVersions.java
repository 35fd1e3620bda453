package dev.holdfast.spring.jpa;

import java.lang.reflect.Method;
import org.hibernate.Filter;
import org.hibernate.collection.spi.PersistentCollection;
import org.hibernate.engine.spi.CollectionEntry;
import org.hibernate.engine.spi.EntityKey;
import org.hibernate.engine.spi.PersistenceContext;
import org.hibernate.engine.spi.SessionImplementor;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Wraps the Hibernate SPI methods that differ between the supported versions. */
final class HibernateVersions {

  /** The one-argument {@code postInitialize}; null in versions where it also takes the session. */
  private static final @Nullable Method POST_INITIALIZE =
      ReflectionUtils.findMethod(
          CollectionEntry.class, "postInitialize", PersistentCollection.class);

  private static final boolean HAS_ENTITY_HOLDERS =
      ClassUtils.hasMethod(PersistenceContext.class, "removeEntityHolder", EntityKey.class);

  /** Null before Hibernate 7. */
  private static final @Nullable Method FILTER_PARAMETER =
      ReflectionUtils.findMethod(Filter.class, "getParameterValue", String.class);

  private HibernateVersions() {}

  static @Nullable Object filterParameter(SessionImplementor session, String filter, String name) {
    return FILTER_PARAMETER == null
        ? session.getLoadQueryInfluencers().getFilterParameterValue(filter + "." + name)
        : ReflectionUtils.invokeMethod(FILTER_PARAMETER, session.getEnabledFilter(filter), name);
  }

  /** Makes the collection's current elements its snapshot. */
  static void postInitialize(
      CollectionEntry entry, PersistentCollection<?> collection, SessionImplementor session) {
    if (POST_INITIALIZE == null) {
      entry.postInitialize(collection, session);
    } else {
      ReflectionUtils.invokeMethod(POST_INITIALIZE, entry, collection);
    }
  }

  /** Removes an entity and its proxy from the persistence context. */
  static void removeEntity(PersistenceContext context, EntityKey key) {
    if (HAS_ENTITY_HOLDERS) {
      context.removeEntityHolder(key);
    } else {
      context.removeProxy(key);
      context.removeEntity(key);
    }
  }
}
