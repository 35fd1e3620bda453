package dev.holdfast.spring.startup;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.declaration.LockedMethods;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.NestedExceptionUtils;
import org.springframework.util.ClassUtils;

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
    List<String> uninspectable = new ArrayList<>();
    return find(beans, Locked::fenced, uninspectable).or(() -> uninspectable.stream().findFirst());
  }

  /** Whether a bean whose class is already known has a {@code @Locked} method. */
  public static boolean declaresLocked(ConfigurableListableBeanFactory beans) {
    // The advisor inspects the other beans if they are ever created.
    return find(beans, _ -> true, new ArrayList<>()).isPresent();
  }

  private static Optional<String> find(
      ConfigurableListableBeanFactory beans, Predicate<Locked> wanted, List<String> uninspectable) {
    for (String name : beans.getBeanDefinitionNames()) {
      try {
        // Avoid instantiating factory beans, which could need the data source that is being
        // created.
        Class<?> type =
            beans.containsSingleton(name)
                ? AutoProxyUtils.determineTargetClass(beans, name)
                : beans.getType(name, false);
        if (type == null) {
          continue;
        }
        for (var method : LockedMethods.annotations(type).entrySet()) {
          if (wanted.test(method.getValue())) {
            return Optional.of(LockedMethods.describe(method.getKey(), type));
          }
        }
      } catch (RuntimeException | LinkageError failure) {
        uninspectable.add(
            "The bean '%s', which cannot be inspected (%s) and so may have a fenced method,"
                .formatted(name, NestedExceptionUtils.getMostSpecificCause(failure)));
      }
    }
    return Optional.empty();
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
}
