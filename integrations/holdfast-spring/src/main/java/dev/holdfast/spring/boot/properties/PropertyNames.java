package dev.holdfast.spring.boot.properties;

import dev.holdfast.spring.boot.HoldfastProperties;
import java.time.Duration;
import java.util.List;
import java.util.Locale;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.springframework.beans.BeanUtils;
import org.springframework.boot.context.properties.bind.DataObjectPropertyName;

/** Lists all {@code holdfast.*} properties. */
final class PropertyNames {

  static final String PREFIX = "holdfast.";

  /** All valid names, without the prefix. */
  static final List<String> ALL =
      Stream.concat(
              namesIn(HoldfastProperties.class, _ -> true),
              Stream.of("store", "spring.strict", "spring.strict-exempt", "test.memory"))
          .toList();

  /** The names of the durations, without the prefix. */
  static final List<String> DURATIONS =
      namesIn(HoldfastProperties.class, Duration.class::equals).toList();

  private PropertyNames() {}

  /** Reads the constructor as Spring Boot's binder does, so a native image needs no other hints. */
  private static Stream<String> namesIn(Class<?> group, Predicate<Class<?>> types) {
    return Stream.of(BeanUtils.getResolvableConstructor(group).getParameters())
        .flatMap(it -> {
          String name = DataObjectPropertyName.toDashedForm(it.getName());
          if (it.getType().isRecord()) {
            return namesIn(it.getType(), types).map(nested -> name + "." + nested);
          }
          return types.test(it.getType()) ? Stream.of(name) : Stream.empty();
        });
  }

  /** Whether the name shares a word with a valid one, or is a misspelling of one. */
  static boolean resemblesAny(String name) {
    List<String> words = List.of(name.split("[.-]", -1));
    return ALL.stream()
        .anyMatch(valid ->
            isMisspelling(name, valid)
                || Stream.of(valid.split("[.-]", -1)).anyMatch(words::contains));
  }

  /** Whether the Levenshtein distance is at most a quarter of the valid name's length. */
  static boolean isMisspelling(String name, String valid) {
    String target = normalize(valid);
    int[] edits = IntStream.rangeClosed(0, target.length()).toArray();
    for (char letter : normalize(name).toCharArray()) {
      int[] before = edits.clone();
      edits[0]++;
      for (int i = 1; i < edits.length; i++) {
        int replaced = before[i - 1] + (letter == target.charAt(i - 1) ? 0 : 1);
        edits[i] = Math.min(replaced, Math.min(before[i], edits[i - 1]) + 1);
      }
    }
    return edits[target.length()] <= target.length() / 4;
  }

  /** Returns the name in lower case and without separators. */
  static String normalize(String name) {
    return name.toLowerCase(Locale.ROOT).replaceAll("[^a-z0-9]", "");
  }
}
