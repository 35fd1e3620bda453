package dev.holdfast.kotlin.spring;

import java.util.List;

/** Java code that calls a Kotlin bean's bridge method on {@code this}. */
public interface JavaBatch<T> {
  String handle(T id);

  default String first(List<T> ids) {
    return handle(ids.get(0));
  }
}
