package dev.holdfast.spring.support;

import java.util.List;
import java.util.function.Function;

/** Most calls have one lock name, for which a stream costs more than the work that it does. */
public final class Lists {

  private Lists() {}

  /** Returns an immutable list of the function's results. */
  public static <T, R> List<R> map(List<T> list, Function<T, R> function) {
    return list.size() == 1
        ? List.of(function.apply(list.get(0)))
        : list.stream().map(function).toList();
  }
}
