package dev.holdfast.spring.startup;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.declaration.LockedMethods;
import java.lang.reflect.Method;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Searches the application's beans for locked methods, without creating a bean. */
public final class LockedBeans {

  private LockedBeans() {}

  /**
   * Finds a {@code @Locked(fenced = true)} method without relying on any Holdfast bean.
   *
   * @return the method, or else a bean that cannot be inspected, for a message; empty only if no
   *     bean has such a method
   */
  public static Optional<String> findFenced(ConfigurableListableBeanFactory beans) {
    String uninspectable = null;
    for (String name : beans.getBeanDefinitionNames()) {
      try {
        Class<?> type = knownType(beans, name);
        if (type != null && AnnotationUtils.isCandidateClass(type, Locked.class)) {
          for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
            Locked locked = LockedMethods.annotation(method, type);
            if (locked != null && locked.fenced()) {
              return Optional.of(LockedMethods.describe(method, type));
            }
          }
        }
      } catch (RuntimeException | LinkageError failure) {
        uninspectable =
            "The bean '%s', which cannot be inspected (%s) and so may have a fenced method,"
                .formatted(name, NestedExceptionUtils.getMostSpecificCause(failure));
      }
    }
    return Optional.ofNullable(uninspectable);
  }

  /** Whether a bean whose class is already known has a {@code @Locked} method. */
  public static boolean declaresLocked(ConfigurableListableBeanFactory beans) {
    for (String name : beans.getBeanDefinitionNames()) {
      try {
        Class<?> type = knownType(beans, name);
        if (type != null && !LockedMethods.annotations(type).isEmpty()) {
          return true;
        }
      } catch (RuntimeException | LinkageError ignored) {
        // The advisor inspects the bean if it is ever created.
      }
    }
    return false;
  }

  /** The class of each bean whose definition shows it, by name. */
  static Map<String, Class<?>> classes(ConfigurableListableBeanFactory beans) {
    Map<String, Class<?>> classes = new LinkedHashMap<>();
    for (String name : beans.getBeanDefinitionNames()) {
      Class<?> type = AutoProxyUtils.determineTargetClass(beans, name);
      if (type != null) {
        classes.put(name, ClassUtils.getUserClass(type));
      }
    }
    return classes;
  }

  private static @Nullable Class<?> knownType(ConfigurableListableBeanFactory beans, String name) {
    // Avoid instantiating factory beans, which could need the data source that is being created.
    return beans.containsSingleton(name)
        ? AutoProxyUtils.determineTargetClass(beans, name)
        : beans.getType(name, false);
  }
}
