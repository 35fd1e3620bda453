package dev.holdfast.spring.fence;

import java.lang.reflect.Modifier;
import java.lang.reflect.Proxy;
import java.util.Arrays;
import org.springframework.util.ClassUtils;

/** Decides whether a proxy can stand in for one of the application's beans. */
public final class ClassProxies {

  private ClassProxies() {}

  /** Whether a proxy can be injected wherever the application injects the bean. */
  public static boolean canReplace(Object bean) {
    return canSubclass(bean) || isUsableOnlyThroughInterfaces(bean);
  }

  /**
   * Whether a class-based proxy is possible. Final methods rule it out, because they would run on
   * the proxy's uninitialized fields.
   */
  public static boolean canSubclass(Object bean) {
    Class<?> type = ClassUtils.getUserClass(bean);
    return !Modifier.isFinal(type.getModifiers())
        && !Modifier.isPrivate(type.getModifiers())
        && Arrays.stream(type.getDeclaredConstructors())
            .anyMatch(it -> !Modifier.isPrivate(it.getModifiers()))
        && Arrays.stream(type.getMethods())
            .noneMatch(it ->
                Modifier.isFinal(it.getModifiers()) && it.getDeclaringClass() != Object.class);
  }

  /**
   * Returns the class loader for the bean's proxy. Prefers the bean's own loader, because
   * Holdfast's loader cannot see the application's classes under Spring Boot Devtools.
   */
  public static ClassLoader loaderFor(Object bean) {
    ClassLoader loader = bean.getClass().getClassLoader();
    return loader != null && ClassUtils.isVisible(ClassProxies.class, loader)
        ? loader
        : ClassProxies.class.getClassLoader();
  }

  private static boolean isUsableOnlyThroughInterfaces(Object bean) {
    Class<?> type = bean.getClass();
    return Proxy.isProxyClass(type)
        || (Modifier.isPrivate(type.getModifiers()) && type.getSuperclass() == Object.class);
  }
}
