package dev.holdfast.spring.declaration;

import dev.holdfast.spring.Locked;
import java.lang.reflect.Method;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.aot.hint.BindingReflectionHintsRegistrar;
import org.springframework.aot.hint.ExecutableMode;
import org.springframework.aot.hint.MemberCategory;
import org.springframework.aot.hint.ReflectionHints;
import org.springframework.aot.hint.RuntimeHints;
import org.springframework.aot.hint.RuntimeHintsRegistrar;
import org.springframework.beans.factory.aot.BeanRegistrationAotContribution;
import org.springframework.beans.factory.aot.BeanRegistrationAotProcessor;
import org.springframework.beans.factory.support.RegisteredBean;
import org.springframework.core.annotation.AnnotationUtils;
import org.springframework.util.ClassUtils;

/** Registers the resource and reflection hints for a native image during AOT processing. */
final class LockedHints implements RuntimeHintsRegistrar, BeanRegistrationAotProcessor {

  @Override
  public void registerHints(RuntimeHints hints, @Nullable ClassLoader loader) {
    hints.resources().registerPattern("dev/holdfast/redis/script/*.lua");
    hints.resources().registerPattern("dev/holdfast/guard/jdbc/*.sql");
    hints.resources().registerPattern("dev/holdfast/jdbc/schema/*.sql");
    // SpEL expressions in lock names read their root object by reflection.
    hints.reflection().registerType(LockName.Root.class, MemberCategory.INVOKE_DECLARED_METHODS);
  }

  @Override
  public @Nullable BeanRegistrationAotContribution processAheadOfTime(RegisteredBean bean) {
    Class<?> type = ClassUtils.getUserClass(bean.getBeanClass());
    if (!AnnotationUtils.isCandidateClass(type, Locked.class)) {
      return null;
    }
    return (generation, code) -> {
      ReflectionHints hints = generation.getRuntimeHints().reflection();
      LockedMethods.annotations(type)
          .forEach((method, locked) -> register(hints, locked, method, type));
    };
  }

  private static void register(ReflectionHints hints, Locked locked, Method method, Class<?> type) {
    Method fallback = AnnotationParser.fallback(locked, method, type);
    if (fallback != null) {
      hints.registerMethod(fallback, ExecutableMode.INVOKE);
    }
    if (locked.name().contains("#{")
        || Stream.of(locked.names()).anyMatch(it -> it.contains("#{"))) {
      // Register the parameter types, because the expression may read their properties by
      // reflection.
      new BindingReflectionHintsRegistrar()
          .registerReflectionHints(hints, method.getParameterTypes());
    }
  }
}
