package dev.holdfast.spring.declaration;

import java.lang.reflect.Modifier;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Collections;
import java.util.Date;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ReflectionUtils;

/** Finds values in one name that mean the same as others, but have another text or hash code. */
final class VaryingValues {
  private static final int MAX_OBJECTS = 256;
  private static final Pattern NORMALIZER =
      Pattern.compile("stripTrailingZeros|setScale|.*SameInstant|at(Zone|Offset|StartOfDay)");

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

  private final Set<@Nullable Object> normalized =
      Collections.newSetFromMap(new IdentityHashMap<>());

  void returned(Object target, String method, @Nullable Object result) {
    if (normalized.contains(target) || NORMALIZER.matcher(method).matches()) {
      normalized.add(result);
    }
  }

  /** Describes the first such value among an object and its contents, with the remedy. */
  Optional<String> find(@Nullable Object root, boolean hashed) {
    try {
      return search(root, hashed);
    } catch (RuntimeException | LinkageError unreadable) {
      return Optional.empty(); // The name itself may not need the field that failed.
    }
  }

  private Optional<String> search(@Nullable Object root, boolean hashed) {
    String text = hashed ? "" : String.valueOf(root);
    List<@Nullable Object> values = new ArrayList<>(Collections.singleton(root));
    for (int i = 0; i < Math.min(values.size(), MAX_OBJECTS); i++) {
      Object value = values.get(i);
      if (value == null || normalized.contains(value)) {
        continue;
      }
      String remedy = remedy(value, hashed);
      if (remedy == null) {
        values.addAll(contents(value, hashed, text));
      } else if (hashed || text.contains(value.toString())) {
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

  private static Collection<?> contents(Object value, boolean hashed, String text) {
    List<@Nullable Object> contents = new ArrayList<>();
    if (!isJdk(value) && !(value instanceof Enum)) {
      // A generated toString labels the fields that it prints.
      ReflectionUtils.doWithFields(
          value.getClass(),
          field -> contents.add(field.trySetAccessible() ? field.get(value) : null),
          field ->
              !Modifier.isStatic(field.getModifiers())
                  && (hashed ? value instanceof Record : text.contains(field.getName() + "=")));
    } else if (value instanceof Map<?, ?> map) {
      return map.entrySet();
    } else if (value instanceof Map.Entry<?, ?> entry) {
      return Arrays.asList(entry.getKey(), entry.getValue());
    } else if (value instanceof Optional<?> optional) {
      return optional.stream().toList();
    } else if (value instanceof Collection<?> elements) {
      return elements;
    }
    return contents;
  }
}
