package dev.holdfast.spring.declaration;

import dev.holdfast.spring.Locked;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.springframework.core.annotation.AliasFor;
import org.springframework.core.annotation.MergedAnnotation;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;

/**
 * Tells {@code atMost} from {@code lease}. Spring copies each into the other, and they must stay
 * aliases, because a composed annotation may set one and override the other.
 */
final class LeaseAliases {
  private static final String AT_MOST = "atMost";

  private LeaseAliases() {}

  /** Also true if a composed annotation offers both, because {@code atMost} is the stricter. */
  static boolean isWrittenAsAtMost(Method method, Class<?> targetClass) {
    MergedAnnotation<Locked> merged = find(method).isPresent() ? find(method) : find(targetClass);
    MergedAnnotation<?> composed = merged.getMetaSource();
    Object source = composed == null ? merged.getSource() : composed.getType();
    Locked written = source instanceof AnnotatedElement it ? it.getAnnotation(Locked.class) : null;
    return written == null
        || !written.atMost().isEmpty()
        || merged.getMetaTypes().stream()
            .filter(type -> type != Locked.class)
            .flatMap(type -> Stream.of(type.getDeclaredMethods()))
            .anyMatch(LeaseAliases::overridesAtMost);
  }

  private static MergedAnnotation<Locked> find(AnnotatedElement element) {
    return MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY).get(Locked.class);
  }

  private static boolean overridesAtMost(Method attribute) {
    AliasFor alias = attribute.getAnnotation(AliasFor.class);
    return attribute.getName().equals(AT_MOST)
        || (alias != null && (alias.attribute().equals(AT_MOST) || alias.value().equals(AT_MOST)));
  }
}
