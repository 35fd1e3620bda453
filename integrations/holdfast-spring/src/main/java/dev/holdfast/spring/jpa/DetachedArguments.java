package dev.holdfast.spring.jpa;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import java.lang.reflect.Field;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ReflectionUtils;

/**
 * Finds detached entities among the arguments of a {@code @Locked} method that would overwrite
 * another lock holder's update if the method saved them. They cause only a warning, because the
 * method may use only their id, or may intend to replace the row.
 */
final class DetachedArguments {

  /** The id field of each entity class that has no version. */
  private static final ClassValue<Optional<Field>> UNVERSIONED_ID =
      new ClassValue<>() {
        @Override
        protected Optional<Field> computeValue(Class<?> type) {
          List<Field> fields = new ArrayList<>();
          if (type.isAnnotationPresent(Entity.class)) {
            ReflectionUtils.doWithFields(type, fields::add);
          }
          return fields.stream().anyMatch(it -> it.isAnnotationPresent(Version.class))
              ? Optional.empty()
              : fields.stream()
                  .filter(it ->
                      it.isAnnotationPresent(Id.class) || it.isAnnotationPresent(EmbeddedId.class))
                  .filter(Field::trySetAccessible)
                  .findAny();
        }
      };

  private DetachedArguments() {}

  static void warn(
      String methodName,
      @Nullable Object[] arguments,
      List<EntityManager> contexts,
      Reporter reporter) {
    for (Object argument : arguments) {
      if (argument != null
          && UNVERSIONED_ID
              .get(argument.getClass())
              .filter(id -> isAssigned(id, ReflectionUtils.getField(id, argument)))
              .isPresent()
          && contexts.stream().noneMatch(context -> contains(context, argument))) {
        Class<?> type = argument.getClass();
        reporter.report(Warning.DETACHED_ARGUMENT, methodName, type.getSimpleName(), type);
      }
    }
  }

  private static boolean isAssigned(Field id, @Nullable Object value) {
    return (id.getType().isPrimitive() && value instanceof Number number)
        ? number.longValue() != 0
        : value != null;
  }

  private static boolean contains(EntityManager context, Object entity) {
    // Check the metamodel first. Calling contains() with an entity of another persistence unit
    // could mark the transaction rollback-only.
    return context.getMetamodel().getEntities().stream()
            .anyMatch(type -> type.getJavaType() == entity.getClass())
        && context.contains(entity);
  }
}
