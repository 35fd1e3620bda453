package dev.holdfast.spring.cycle;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.declaration.LockedMethods;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Field;
import java.lang.reflect.Member;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Tells which methods of a bean's class a framework may call through a reference of its own. */
final class CallbackMethods {

  /**
   * Annotations that make no post-processor keep a bean. They describe it, advise it, apply before
   * its initialization, or belong to a framework that looks beans up by name. Any other annotation
   * may mark a callback.
   */
  private static final Pattern PASSIVE_ANNOTATION =
      Pattern.compile(
          "(java|kotlin|dev\\.holdfast\\.spring(?=\\.Locked$)|org\\.jspecify|io\\.micrometer|io\\.swagger"
              + "|io\\.github\\.resilience4j|org\\.aspectj"
              + "|(jakarta|javax)\\.(annotation|inject|persistence|transaction|validation)"
              + "|org\\.springframework\\.(beans|boot|cache|context|core|lang|resilience|retry"
              + "|security|stereotype|transaction|validation|web|scheduling(?=.*\\.Async$)))\\..*");

  private final Class<?> type;
  private final Set<Method> lockedMethods;
  private final List<Method> annotatedMethods;
  private final List<Field> annotatedFields = new ArrayList<>();

  CallbackMethods(Class<?> type) {
    this.type = type;
    lockedMethods = LockedMethods.annotations(type).keySet();
    ReflectionUtils.doWithFields(type, annotatedFields::add, CallbackMethods::hasActiveAnnotation);
    annotatedMethods =
        Stream.of(
                ReflectionUtils.getUniqueDeclaredMethods(
                    type, ReflectionUtils.USER_DECLARED_METHODS))
            .filter(CallbackMethods::hasActiveAnnotation)
            .toList();
  }

  /**
   * Whether post-processors should get the proxy. They need not if they show interest only in other
   * parts of the bean, and may then depend on getting the target, for example to set its fields.
   */
  boolean needsProxy() {
    return !lockedCallbacks().isEmpty()
        || (annotatedMethods.isEmpty() && annotatedFields.isEmpty());
  }

  /** The locked methods that may be callbacks, by an annotation or an interface. */
  List<Method> lockedCallbacks() {
    return lockedMethods.stream()
        .filter(it -> annotatedMethods.contains(it) || implementsInterface(it))
        .toList();
  }

  /** Finds a member that a post-processor may need, and the proxy cannot forward; or null. */
  @Nullable Member findUnreachable(Object proxy) {
    if (!annotatedFields.isEmpty() && Collections.disjoint(annotatedMethods, lockedMethods)) {
      return annotatedFields.get(0);
    }
    for (Method method : annotatedMethods) {
      int modifiers = method.getModifiers();
      boolean reachable =
          AopUtils.isJdkDynamicProxy(proxy)
              ? ClassUtils.hasMethod(proxy.getClass(), method)
              : !Modifier.isPrivate(modifiers) && !Modifier.isFinal(modifiers);
      if (!reachable && !Modifier.isStatic(modifiers)) {
        return method;
      }
    }
    return null;
  }

  private boolean implementsInterface(Method method) {
    return ClassUtils.getAllInterfacesForClassAsSet(type).stream()
        .flatMap(implemented -> List.of(implemented.getMethods()).stream())
        .anyMatch(declared -> AopUtils.getMostSpecificMethod(declared, type).equals(method));
  }

  private static boolean hasActiveAnnotation(AnnotatedElement element) {
    return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).stream()
        // An annotation that is composed with @Locked may be nothing more than that.
        .filter(it -> !isComposedWithLocked(it.getType()))
        .filter(it -> it.isDirectlyPresent() || isComposedWithLocked(it.getRoot().getType()))
        .anyMatch(it -> !PASSIVE_ANNOTATION.matcher(it.getType().getName()).matches());
  }

  private static boolean isComposedWithLocked(Class<?> annotation) {
    return MergedAnnotations.from(annotation).isPresent(Locked.class);
  }
}
