package dev.holdfast.spring;

import static org.assertj.core.api.Assertions.assertThat;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.reflection;
import static org.springframework.aot.hint.predicate.RuntimeHintsPredicates.resource;

import org.junit.jupiter.api.Test;
import org.springframework.aot.generate.DefaultGenerationContext;
import org.springframework.aot.generate.GeneratedFiles;
import org.springframework.aot.generate.InMemoryGeneratedFiles;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.aot.ApplicationContextAotGenerator;
import org.springframework.javapoet.ClassName;

/** Tests the native image hints for {@code @Locked} methods. */
class RuntimeHintsTest {

  private static final String SCRIPT = "dev/holdfast/redis/script/open-session-3.lua";

  record Order(String id) {}

  record Transfer(String from, String to) {}

  static class Orders {
    @Locked(name = "order:#{#order.id}", fallback = "busy")
    public String pay(Order order) {
      return order.id();
    }

    @Locked(names = {"account:#{#transfer.from}", "account:#{#transfer.to}"})
    public void move(Transfer transfer) {}

    String busy(Order order) {
      return "busy: " + order.id();
    }
  }

  @Configuration(proxyBeanMethods = false)
  @EnableLocked
  static class Application {}

  @Test
  // The replacement API is not available in the oldest supported Spring version.
  @SuppressWarnings({"deprecation", "removal"})
  void hints_coverFallbacksNamePropertiesAndScripts() throws Exception {
    DefaultGenerationContext generation = newGeneration();
    try (var context = new AnnotationConfigApplicationContext()) {
      context.register(Application.class, Orders.class);
      new ApplicationContextAotGenerator().processAheadOfTime(context, generation);
    }

    assertThat(generation.getRuntimeHints())
        .matches(reflection().onMethod(Orders.class, "busy").invoke())
        .matches(reflection().onMethod(Order.class, "id").invoke())
        .matches(reflection().onMethod(Transfer.class, "from").invoke())
        .matches(resource().forResource(SCRIPT));
    assertThat(getClass().getResource("/" + SCRIPT)).isNotNull();
  }

  /** By reflection, because Spring 7.1 has renamed the class that generates names. */
  private static DefaultGenerationContext newGeneration() throws ReflectiveOperationException {
    Class<?> names = DefaultGenerationContext.class.getConstructors()[0].getParameterTypes()[0];
    return DefaultGenerationContext.class
        .getConstructor(names, GeneratedFiles.class)
        .newInstance(
            names
                .getConstructor(ClassName.class)
                .newInstance(ClassName.get(RuntimeHintsTest.class)),
            new InMemoryGeneratedFiles());
  }
}
