package dev.holdfast.spring.declaration;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.bytecode.KotlinBridge;
import dev.holdfast.spring.report.Reporter;
import java.lang.reflect.Method;
import java.lang.reflect.Modifier;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.config.ConfigurableBeanFactory;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodClassKey;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.util.ReflectionUtils;

/** Finds the {@link LockedMethod} of an annotated method. Thread-safe. */
public final class LockedMethods {

  /** The name of the template's class and bean. */
  public static final String TEMPLATE = "dev.holdfast.spring.HoldfastTemplate";

  private final ConfigurableBeanFactory beans;

  private final Reporter reporter;

  private final Map<MethodClassKey, Optional<LockedMethod>> cache = new ConcurrentHashMap<>();

  /** The factory resolves placeholders and bean references. */
  public LockedMethods(ConfigurableBeanFactory beans) {
    this.beans = beans;
    this.reporter = Reporter.of(beans);
  }

  /** That of the application context. */
  public Reporter reporter() {
    return reporter;
  }

  /**
   * Returns the parsed annotation of a method.
   *
   * @return empty if it has none
   * @throws LockedDeclarationException if the declaration is invalid
   */
  public Optional<LockedMethod> find(Method method, Class<?> targetClass) {
    if (method.getDeclaringClass() == Object.class) {
      return Optional.empty();
    }
    MethodClassKey key = new MethodClassKey(method, targetClass);
    Optional<LockedMethod> found = cache.get(key);
    if (found == null) {
      KotlinBridge bridge = followedBridge(method, targetClass);
      Method called = called(method, bridge, targetClass);
      found =
          Optional.ofNullable(annotation(called, targetClass))
              .map(locked -> new AnnotationParser(locked, called, bridge, targetClass, beans))
              .map(it -> it.parse(reporter));
      cache.put(key, found);
    }
    return found;
  }

  /**
   * Since 2.4, Kotlin copies annotations to bridge methods, also to those that Spring cannot match
   * to their function. Such a bridge has no parameter names, gets its value classes boxed, and
   * knows nothing of a subclass's annotation. So the function decides which lock a call takes.
   *
   * @return null unless a call of this method arrives at such a bridge
   */
  public static @Nullable KotlinBridge followedBridge(Method method, Class<?> targetClass) {
    Method specific = AopUtils.getMostSpecificMethod(method, targetClass);
    KotlinBridge bridge = hasCopiedAnnotation(specific) ? KotlinBridge.of(specific) : null;
    return bridge == null || annotation(called(method, bridge, targetClass), targetClass) == null
        ? null
        : bridge;
  }

  /** The method whose annotation applies to a call, given its {@link #followedBridge}. */
  public static Method called(Method method, @Nullable KotlinBridge bridge, Class<?> targetClass) {
    return AopUtils.getMostSpecificMethod(bridge == null ? method : bridge.function(), targetClass);
  }

  /** Whether this is a bridge of Kotlin with a copy, or overrides one. */
  private static boolean hasCopiedAnnotation(Method method) {
    return method.isBridge()
        // Those of collections are final. Any other stands for a function of an interface.
        && (method.isSynthetic() || Modifier.isFinal(method.getModifiers()))
        && KotlinDetector.isKotlinType(method.getDeclaringClass())
        && MergedAnnotations.from(method, SearchStrategy.TYPE_HIERARCHY).stream(Locked.class)
            .anyMatch(it -> it.getSource() instanceof Method source && source.isBridge());
  }

  /** The annotation of a method, or of its class; null if there is none. */
  public static @Nullable Locked annotation(Method method, Class<?> targetClass) {
    Locked onMethod = AnnotatedElementUtils.findMergedAnnotation(method, Locked.class);
    if (onMethod != null
        || !Modifier.isPublic(method.getModifiers())
        || method.isSynthetic()
        // A class-level annotation does not apply to Object's methods: logging calls toString,
        // which must not wait for the lock.
        || ReflectionUtils.isObjectMethod(method)) {
      return onMethod;
    }
    return AnnotatedElementUtils.findMergedAnnotation(targetClass, Locked.class);
  }

  /** The methods of a class to which an annotation applies, without parsing it. */
  public static Map<Method, Locked> annotations(Class<?> type) {
    Map<Method, Locked> found = new LinkedHashMap<>();
    if (AnnotationUtils.isCandidateClass(type, Locked.class)) {
      for (Method method : ReflectionUtils.getUniqueDeclaredMethods(type)) {
        Locked locked =
            method.isSynthetic() || hasCopiedAnnotation(method) ? null : annotation(method, type);
        if (locked != null) {
          found.put(method, locked);
        }
      }
    }
    return found;
  }

  public static String describe(Method method, Class<?> targetClass) {
    return targetClass.getSimpleName()
        + "."
        + method.getName()
        + Arrays.stream(method.getParameterTypes())
            .map(Class::getSimpleName)
            .collect(Collectors.joining(", ", "(", ")"));
  }
}
