package dev.holdfast.spring.declaration;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.support.Libraries;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.core.MethodParameter;
import org.springframework.core.ResolvableType;
import org.springframework.util.ReflectionUtils;

/** Inspects and validates Kotlin functions without linking to Kotlin. */
final class KotlinFunctions {

  private static final String CONTINUATION = "kotlin.coroutines.Continuation";

  private KotlinFunctions() {}

  static boolean isSuspending(Method method) {
    Class<?>[] types = method.getParameterTypes();
    return types.length > 0 && types[types.length - 1].getName().equals(CONTINUATION);
  }

  static boolean receivesScope(Method method) {
    return Arrays.stream(method.getParameterTypes())
        .anyMatch(it -> it.getName().equals("kotlinx.coroutines.CoroutineScope"));
  }

  /** Whether this is a Kotlin function whose result is known not to be nullable. */
  static boolean hasNonNullResult(Method method) {
    try {
      return KotlinDetector.isKotlinReflectPresent()
          && KotlinDetector.isKotlinType(method.getDeclaringClass())
          && method.getReturnType() != void.class
          && !new MethodParameter(method, -1).isOptional();
    } catch (RuntimeException | LinkageError unreadable) {
      return false;
    }
  }

  /** The type arguments of such a lambda end with a continuation and the result. */
  static boolean isSuspendingLambda(ResolvableType type) {
    return type.toClass().getName().matches("kotlin\\.jvm\\.functions\\.Function\\d+")
        && type.getGeneric(type.getGenerics().length - 2).toClass().getName().equals(CONTINUATION);
  }

  /**
   * Whether a variable of an expression may be another parameter than it is in the source. A
   * position counts an extension's receiver. Spring omits the names of context parameters, which
   * shifts the other names too.
   *
   * @param names the parameter names that Spring has found
   */
  static boolean isShifted(Method method, List<String> names, boolean positional) {
    if (names.isEmpty() || !KotlinDetector.isKotlinType(method.getDeclaringClass())) {
      return false;
    }
    int count = method.getParameterCount() - (isSuspending(method) ? 1 : 0);
    return names.size() < count || (positional && count > 1 && names.get(0).startsWith("$"));
  }

  /** The declared result of a {@code suspend} function, from its continuation's type. */
  static ResolvableType resultType(Method method, Class<?> targetClass) {
    return ResolvableType.forMethodParameter(method, method.getParameterCount() - 1, targetClass)
        .getGeneric(0);
  }

  /**
   * Finds a method by its name in the source. Kotlin appends a suffix to the name of a function
   * that is internal, or has a value class in its signature.
   */
  static @Nullable Method findMethod(Class<?> type, String name, Class<?>[] parameterTypes) {
    Method exact = ReflectionUtils.findMethod(type, name, parameterTypes);
    if (exact != null || !KotlinDetector.isKotlinType(type)) {
      return exact;
    }
    return Arrays.stream(ReflectionUtils.getAllDeclaredMethods(type))
        .filter(it -> it.getName().startsWith(name + "-") || it.getName().startsWith(name + "$"))
        .filter(it -> !it.isSynthetic() && Arrays.equals(it.getParameterTypes(), parameterTypes))
        .findFirst()
        .orElse(null);
  }

  /** Refuses a {@code suspend} function or a {@code Flow} if a library for it is missing. */
  static void requireLibraries(Method method, String methodName) {
    boolean suspending = isSuspending(method);
    if (suspending && !KotlinDetector.isSuspendingFunction(method)) {
      throw new LockedDeclarationException(
          methodName + ": Spring cannot proxy a suspend function that is not written in Kotlin");
    }
    List<String> missing = new ArrayList<>();
    if (!Libraries.hasClass("dev.holdfast.kotlin.spring.LockedCoroutines")) {
      missing.add("dev.holdfast:holdfast-kotlin");
    }
    // Spring's proxies need these two to invoke a suspend function.
    if (suspending && !Libraries.hasClass("kotlinx.coroutines.reactor.MonoKt")) {
      missing.add("org.jetbrains.kotlinx:kotlinx-coroutines-reactor");
    }
    if (suspending && !KotlinDetector.isKotlinReflectPresent()) {
      missing.add("org.jetbrains.kotlin:kotlin-reflect");
    }
    if (!missing.isEmpty()) {
      throw new LockedDeclarationException(
          "%s: for @Locked on %s, add %s to the dependencies"
              .formatted(
                  methodName,
                  suspending ? "a suspend function" : "a function that returns a Flow",
                  String.join(" and ", missing)));
    }
  }

  /** Refuses {@code ifBusy = SKIP} on a {@code suspend} function that cannot return null. */
  static void requireSkippable(Method method, String methodName) {
    Class<?> result = resultType(method, method.getDeclaringClass()).toClass();
    if (!result.getName().equals("kotlin.Unit")
        && (result == Optional.class || !new MethodParameter(method, -1).isOptional())) {
      throw new LockedDeclarationException(
          "%s: a skipped call has no %s to return; make the result nullable, or use ifBusy = THROW"
              .formatted(methodName, result.getSimpleName()));
    }
  }
}
