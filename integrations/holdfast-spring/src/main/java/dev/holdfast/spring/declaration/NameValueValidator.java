package dev.holdfast.spring.declaration;

import java.util.Arrays;
import java.util.Collection;
import java.util.EnumMap;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.OptionalInt;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.SortedSet;
import java.util.function.Consumer;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;
import org.springframework.util.ObjectUtils;

/**
 * Checks that a value used in a lock name is not missing, and formats to the same text in every
 * process. Both callbacks receive the problem as a sentence fragment that follows the value's
 * description.
 *
 * @param onInvalid called for values that cannot name a lock
 * @param onAmbiguous called for values that work only if all callers pass them in the same form
 */
record NameValueValidator(Consumer<String> onInvalid, Consumer<String> onAmbiguous) {

  /** The output of Object.toString for an array, a lambda, or (group 1) a possible class name. */
  private static final Pattern DEFAULT_TO_STRING =
      Pattern.compile(
          "(?:\\[(?:[ZBCSIJFD]|L[\\w.$]++;)|\\$\\$Lambda[\\w$/]*+|(?<![\\w.$])([\\w.$]++))"
              + "@[0-9a-f]{1,8}+(?![\\w.])");

  private static final Pattern CLASS_NAME = Pattern.compile("(.*\\.)?[A-Z][\\w$]*");
  private static final Pattern NULL_FIELD = Pattern.compile("=(null|Optional\\.empty)[,\\])}]");
  private static final String SHARED_LOCK_MESSAGE =
      ", so unrelated calls would share one lock; give it a value";
  private static final String UNSTABLE_TEXT_MESSAGE =
      ", whose text differs between equal values, so calls would not share a lock; ";

  private static final ClassValue<Class<?>> TO_STRING_OWNER =
      new ClassValue<>() {
        @Override
        protected Class<?> computeValue(Class<?> type) {
          return ClassUtils.getMethod(type, "toString").getDeclaringClass();
        }
      };

  /** Checks the result of an expression. */
  void check(@Nullable Object value) {
    check(value, "is ");
  }

  private void check(@Nullable Object value, String messagePrefix) {
    if (value == null || isEmpty(value)) {
      onInvalid.accept(messagePrefix + (value == null ? "null" : "empty") + SHARED_LOCK_MESSAGE);
      return;
    }
    Class<?> toStringOwner = TO_STRING_OWNER.get(value.getClass());
    if (toStringOwner == Object.class) {
      String type = value.getClass().getTypeName();
      onInvalid.accept(messagePrefix + "a " + type + UNSTABLE_TEXT_MESSAGE + "use an ID");
    } else if (toStringOwner.getName().startsWith("java.util.")) {
      checkContainer(value, messagePrefix);
    } else if (!(value instanceof CharSequence) && NULL_FIELD.matcher(value.toString()).find()) {
      onAmbiguous.accept(
          messagePrefix + "an object with a null field; use the fields that identify it");
    }
  }

  /**
   * Checks one operand of a concatenation. An array is checked as a list, because SpEL concatenates
   * its elements.
   */
  void checkOperand(@Nullable Object value, Collection<?> allParts) {
    checkPart(
        ObjectUtils.isArray(value) ? Arrays.asList(ObjectUtils.toObjectArray(value)) : value,
        allParts,
        "is ");
  }

  /**
   * Checks one part of a name. An empty part is only ambiguous if another part has a value, because
   * the name can still identify a lock. If all parts are empty, it is invalid.
   */
  private void checkPart(@Nullable Object part, Collection<?> allParts, String messagePrefix) {
    if (isEmpty(part) && !allParts.stream().allMatch(NameValueValidator::isEmpty)) {
      onAmbiguous.accept(
          messagePrefix
              + "null or empty, so unrelated calls may share one lock; give it a default");
    } else {
      check(part, messagePrefix);
    }
  }

  private void checkContainer(Object value, String messagePrefix) {
    if (value instanceof Collection<?> elements) {
      elements.forEach(element -> checkPart(element, elements, "has an element that is "));
      checkOrder(value, messagePrefix);
    } else if (value instanceof Map<?, ?> map) {
      map.forEach((key, element) -> check(Arrays.asList(key, element)));
      checkOrder(value, messagePrefix);
    } else if (value.getClass().getName().startsWith("java.util.Optional")) {
      if (value instanceof Optional<?> optional) {
        check(optional.orElse(null), "has an element that is ");
      }
      onAmbiguous.accept(
          messagePrefix
              + "an Optional, which can name a different lock than its value; add .orElseThrow()");
    }
  }

  static boolean isUnsorted(Object value) {
    return value instanceof Map<?, ?> map
        ? map.size() > 1 && !(map instanceof SortedMap || map instanceof EnumMap)
        : value instanceof Set<?> set
            && set.size() > 1
            && !(set instanceof SortedSet || set instanceof EnumSet);
  }

  private void checkOrder(Object value, String messagePrefix) {
    if (isUnsorted(value)) {
      // Set.of and Map.of iterate in a different order in each JVM, so they are always invalid.
      // Other unsorted collections work if all callers build them alike.
      boolean shuffled = value.getClass().getName().startsWith("java.util.ImmutableCollections");
      (shuffled ? onInvalid : onAmbiguous)
          .accept(messagePrefix + "an unsorted set or map" + UNSTABLE_TEXT_MESSAGE + "sort it");
    }
  }

  private static boolean isEmpty(@Nullable Object value) {
    return value == null
        || ObjectUtils.isEmpty(value)
        || List.of(OptionalInt.empty(), OptionalLong.empty(), OptionalDouble.empty())
            .contains(value)
        || Objects.toString(value.toString(), "").isBlank();
  }

  /**
   * Rejects text that contains the output of Object.toString, for example from a record's field.
   */
  void checkText(String text, @Nullable ClassLoader loader) {
    if (text.indexOf('@') < 0) {
      return;
    }
    Matcher defaultToString = DEFAULT_TO_STRING.matcher(text);
    while (defaultToString.find()) {
      String type = defaultToString.group(1);
      if (type == null
          || (CLASS_NAME.matcher(type).matches() && ClassUtils.isPresent(type, loader))) {
        onInvalid.accept(
            "contains " + defaultToString.group() + UNSTABLE_TEXT_MESSAGE + "use an ID");
      }
    }
  }
}
