package dev.holdfast.spring.declaration;

import java.lang.reflect.Method;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.core.KotlinDetector;
import org.springframework.util.ClassUtils;
import org.springframework.util.StringUtils;

/**
 * Finds Kotlin's value classes in the lock names of one method, without linking to Kotlin. The
 * compiler passes one either as its bare value or boxed, so its text is {@code 42} in one name, and
 * {@code OrderId(value=42)} in another. Thread-safe.
 */
final class ValueClasses {

  /** A parameter with its properties and any projection (1), and optionally a default. */
  private static final Pattern PATH =
      Pattern.compile("(#\\w+(?:\\??\\.\\w+)*(?:\\.!\\[[\\w.]+])?)(?:\\s*\\?:.*)?");

  private final Method method;

  /** By expression, so the length of the method's names bounds it. */
  private final Map<String, Class<?>> declaredTypes = new ConcurrentHashMap<>();

  ValueClasses(Method method) {
    this.method = method;
  }

  /**
   * Returns the value class behind a value, if it has two texts and the name contains this one.
   *
   * @param expression the value's source, which reveals the class of a bare value; or empty
   */
  Optional<Class<?>> findAmbiguous(String expression, @Nullable Object value, String name) {
    if (value == null || !KotlinDetector.isKotlinPresent()) {
      return Optional.empty();
    }
    try {
      boolean boxed = KotlinDetector.isInlineClass(value.getClass());
      Class<?> type =
          boxed ? value.getClass() : declaredTypes.computeIfAbsent(expression, this::declaredType);
      if (!KotlinDetector.isInlineClass(type) || !name.contains(value.toString())) {
        return Optional.empty();
      }
      Method unbox = type.getMethod("unbox-impl");
      Method convert = boxed ? unbox : type.getMethod("box-impl", unbox.getReturnType());
      convert.trySetAccessible();
      Object other = boxed ? convert.invoke(value) : convert.invoke(null, value);
      return value.toString().equals(String.valueOf(other)) ? Optional.empty() : Optional.of(type);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError unknown) {
      // The name itself does not need the other form.
      return Optional.empty();
    }
  }

  /** The type of a path in the Kotlin source; {@code Object} if kotlin-reflect cannot tell. */
  private Class<?> declaredType(String expression) {
    Matcher source = PATH.matcher(expression.replaceFirst("^#root\\.args\\[(\\d+)]", "#p$1"));
    if (!source.matches() || !KotlinDetector.isKotlinType(method.getDeclaringClass())) {
      return Object.class;
    }
    try {
      List<String> path = List.of(StringUtils.tokenizeToStringArray(source.group(1), "#?.[]"));
      Object function =
          load("reflect.jvm.ReflectJvmMapping")
              .getMethod("getKotlinFunction", Method.class)
              .invoke(null, method);
      List<?> parameters = (List<?>) get(function, "KCallable", "getParameters");
      // Kotlin counts the object itself as the first parameter.
      Object parameter =
          path.get(0).matches("[pa]\\d+")
              ? parameters.get(1 + Integer.parseInt(path.get(0).substring(1)))
              : named(parameters, "KParameter", path.get(0));
      Object type = get(parameter, "KParameter", "getType");
      for (String step : path.subList(1, path.size())) {
        type = step.equals("!") ? elementType(type) : propertyType(type, step);
      }
      return (Class<?>)
          load("jvm.JvmClassMappingKt")
              .getMethod("getJavaClass", load("reflect.KClass"))
              .invoke(null, get(type, "KType", "getClassifier"));
    } catch (ReflectiveOperationException | RuntimeException | LinkageError unknown) {
      return Object.class;
    }
  }

  private Object propertyType(Object type, String name) throws ReflectiveOperationException {
    Object members = get(get(type, "KType", "getClassifier"), "KClass", "getMembers");
    return get(named((Iterable<?>) members, "KCallable", name), "KCallable", "getReturnType");
  }

  private Object elementType(Object type) throws ReflectiveOperationException {
    List<?> arguments = (List<?>) get(type, "KType", "getArguments");
    return get(arguments.get(0), "KTypeProjection", "getType");
  }

  private Object named(Iterable<?> candidates, String type, String name)
      throws ReflectiveOperationException {
    for (Object candidate : candidates) {
      if (name.equals(load("reflect." + type).getMethod("getName").invoke(candidate))) {
        return candidate;
      }
    }
    throw new NoSuchFieldException(name);
  }

  private Object get(Object target, String type, String getter)
      throws ReflectiveOperationException {
    return Objects.requireNonNull(load("reflect." + type).getMethod(getter).invoke(target));
  }

  private Class<?> load(String name) throws ClassNotFoundException {
    return ClassUtils.forName("kotlin." + name, method.getDeclaringClass().getClassLoader());
  }
}
