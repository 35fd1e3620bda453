package dev.holdfast.spring.declaration;

import java.lang.reflect.Field;
import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.expression.EvaluationContext;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;
import org.springframework.util.StringUtils;

/**
 * Finds values in a name that mean the same as others, but have another text or hash code. It
 * evaluates nothing, so it can neither change the name nor repeat a side effect.
 *
 * @param text the result of the expression
 */
record VaryingValues(String expression, String text) {
  private static final int MAX_OBJECTS = 256;
  private static final Pattern NORMALIZER =
      Pattern.compile(
          "stripTrailingZeros|setScale|SameInstant|at(Zone|Offset|StartOfDay)|ISO_INSTANT|%[\\d$.,]*f|,number");

  /** A variable (1) and its properties (2), which end (3) in a conversion or as an argument. */
  private static final Pattern PATH =
      Pattern.compile(
          "#(\\w+)((?:\\??\\.\\w+(?:\\(\\))?)*?)"
              + "(\\??\\.(?:to(?:Plain)?String|hashCode)\\(\\)|\\s*(?:\\?:|[,)]))");

  /** By class name, because the modules java.sql and java.xml are optional. */
  private static final Map<String, String> REMEDIES =
      Map.of(
          "java.util.Date", "getTime()",
          "java.sql.Date", "toLocalDate()",
          "java.sql.Time", "toLocalTime()",
          "java.util.Calendar", "toInstant()",
          "java.time.OffsetDateTime", "toInstant()",
          "java.time.ZonedDateTime", "toInstant()",
          "java.time.OffsetTime", "withOffsetSameInstant(T(java.time.ZoneOffset).UTC)",
          "java.math.BigDecimal", "stripTrailingZeros().toPlainString()",
          "java.net.InetAddress", "getHostAddress()",
          "javax.xml.datatype.XMLGregorianCalendar", "toGregorianCalendar().toInstant()");

  /**
   * Describes the first such value, with the remedy. {@code printed} are those already evaluated.
   */
  Optional<String> find(Collection<?> printed, EvaluationContext variables) {
    List<String> problems = new ArrayList<>();
    try {
      search(printed, false).ifPresent(problems::add);
      for (Matcher path = PATH.matcher(expression); path.find(); ) {
        boolean converted = path.group(3).contains(".");
        boolean hashed =
            converted ? path.group(3).contains("hashCode") : expression.contains("Objects).hash");
        Object value =
            converted || hashed || path.group(3).contains("?:")
                ? follow(variables.lookupVariable(path.group(1)), path.group(2))
                : null;
        search(Collections.singleton(value), hashed).ifPresent(problems::add);
        if (converted && !hashed && value != null && text.contains(value.toString())) {
          Consumer<String> note = problem -> problems.add("uses a value that " + problem);
          new NameValueValidator(note, note).check(value);
        }
      }
    } catch (RuntimeException | LinkageError | StackOverflowError ignored) {
      // The name itself did not need the field or the text that failed.
    }
    return problems.stream().findFirst();
  }

  /** Reads properties from their fields; null if one has none. */
  private static @Nullable Object follow(@Nullable Object root, String properties) {
    Object value = root;
    for (String step : StringUtils.tokenizeToStringArray(properties, "?.()")) {
      String name = StringUtils.uncapitalize(step.replaceFirst("^get", ""));
      Field field = value == null ? null : ReflectionUtils.findField(value.getClass(), name);
      value =
          field != null && field.trySetAccessible() ? ReflectionUtils.getField(field, value) : null;
    }
    return value;
  }

  private Optional<String> search(Collection<?> roots, boolean hashed) {
    List<@Nullable Object> values = new ArrayList<>(roots);
    for (int i = 0; i < Math.min(values.size(), MAX_OBJECTS); i++) {
      Object value = values.get(i);
      if (value == null) {
        continue;
      }
      String remedy = remedy(value, hashed);
      if (remedy == null) {
        values.addAll(contents(value, hashed));
      } else if (hashed
          || (text.contains(value.toString()) && !NORMALIZER.matcher(expression).find())) {
        return Optional.of(
            "uses a %s, whose %s can differ for the same value, so calls may not share a lock; use %s"
                .formatted(value.getClass().getTypeName(), hashed ? "hash code" : "text", remedy));
      }
    }
    return Optional.empty();
  }

  private static @Nullable String remedy(Object value, boolean hashed) {
    for (Class<?> type = value.getClass(); type != null; type = type.getSuperclass()) {
      if (REMEDIES.containsKey(type.getName()) && !(hashed && value instanceof Date)) {
        return "its ." + REMEDIES.get(type.getName());
      }
    }
    if (!hashed) {
      return isJdk(value) && NameValueValidator.isUnsorted(value) ? "a sorted one" : null;
    }
    Class<?> owner = ClassUtils.getMethod(value.getClass(), "hashCode").getDeclaringClass();
    return owner == Enum.class ? "its .name()" : owner == Object.class ? "an ID" : null;
  }

  /** Only the JDK's containers are called: Hibernate's, for example, would load their elements. */
  private static boolean isJdk(Object value) {
    return value.getClass().getName().startsWith("java.");
  }

  private Collection<?> contents(Object value, boolean hashed) {
    if (!isJdk(value) && !(value instanceof Enum)) {
      List<@Nullable Object> contents = new ArrayList<>();
      // A generated toString labels the fields that it prints.
      ReflectionUtils.doWithFields(
          value.getClass(),
          field -> contents.add(field.trySetAccessible() ? field.get(value) : null),
          field ->
              !Modifier.isStatic(field.getModifiers())
                  && (hashed ? value instanceof Record : text.contains(field.getName() + "=")));
      return Collections.unmodifiableList(contents);
    }
    return switch (value) {
      case Map<?, ?> map -> map.entrySet();
      case Map.Entry<?, ?> entry -> Arrays.asList(entry.getKey(), entry.getValue());
      case Optional<?> optional -> optional.stream().toList();
      case Collection<?> elements -> elements;
      default -> List.of();
    };
  }
}
