package dev.holdfast.spring.support;

import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Reaches optional libraries without linking to them. */
public final class Libraries {

  public static final boolean SPRING_JDBC = hasClass("org.springframework.jdbc.core.JdbcTemplate");

  public static final boolean JPA =
      hasClass(
          "jakarta.persistence.EntityManager", "org.springframework.orm.jpa.EntityManagerHolder");

  private Libraries() {}

  /** Whether the application has each of these classes. */
  public static boolean hasClass(String... names) {
    return Stream.of(names)
        .allMatch(it -> ClassUtils.isPresent(it, Libraries.class.getClassLoader()));
  }

  /** Calls a getter, even one that is not public. Null if this version of the library lacks it. */
  public static @Nullable Object property(@Nullable Object target, String getter) {
    Method method = target == null ? null : ReflectionUtils.findMethod(target.getClass(), getter);
    if (method == null) {
      return null;
    }
    ReflectionUtils.makeAccessible(method);
    return ReflectionUtils.invokeMethod(method, target);
  }
}
