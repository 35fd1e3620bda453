package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.function.Consumer;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.BeanFactoryAware;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.core.PriorityOrdered;

/** An annotated method either runs under its lock or causes a warning at startup. */
class UnproxiedMethodsTest {

  private static final String STORE = "memory://UnproxiedMethodsTest";

  static class Base {
    public void baseCaller() {
      inherited();
    }

    @Locked("inherited")
    public void inherited() {}
  }

  static class BypassesProxy extends Base {
    public Runnable reference() {
      return this::callee;
    }

    public void caller() {
      callee();
    }

    @Locked("callee")
    public void callee() {}

    @SuppressWarnings("UnusedMethod")
    @Locked("hidden")
    private void privateMethod() {}

    @Locked("last")
    public final void finalMethod() {}

    @Locked("fixed")
    static void staticMethod() {}
  }

  /** The compiler adds a bridge method that calls the annotated one. */
  static class Typed implements Consumer<String> {
    @Override
    @Locked("typed")
    public void accept(String text) {}
  }

  /** Created before proxying is set up, because a BeanPostProcessor depends on it. */
  static class Early {
    @Locked("early")
    public void run() {}
  }

  static class Processor implements BeanPostProcessor, PriorityOrdered, BeanFactoryAware {
    @Override
    public void setBeanFactory(BeanFactory beans) {
      beans.getBean(Early.class).run();
    }

    @Override
    public int getOrder() {
      return HIGHEST_PRECEDENCE;
    }
  }

  /** An interface whose annotation applies to its implementation. */
  interface Contract {
    @Locked("contract")
    String name();
  }

  static class Implementation implements Contract {
    @Override
    public String name() {
      return Locks.currentLease().map(Lease::name).orElse("none");
    }
  }

  @Locked("whole")
  static class AnnotatedClass {
    @Override
    public String toString() {
      return name();
    }

    public String name() {
      return Locks.currentLease().map(Lease::name).orElse("none");
    }
  }

  @Test
  void methodsThatBypassTheProxy_failStartup_untilEachIsExempt() {
    Class<?>[] beans = {BypassesProxy.class, Typed.class, Early.class, Processor.class};
    List<String> messages = new ArrayList<>();
    StringJoiner places = new StringJoiner(",");
    for (int i = 0; i < 7; i++) {
      Map<String, Object> exempt = Map.of("holdfast.spring.strict-exempt", places.toString());
      String message =
          catchThrowableOfType(
                  LockedDeclarationException.class,
                  () -> TestApplication.start(STORE, exempt, beans))
              .getMessage();
      messages.add(message);
      places.add(message.replaceFirst(".* add (\\S+) to holdfast.spring.strict-exempt", "$1"));
    }

    TestApplication.start(STORE, Map.of("holdfast.spring.strict-exempt", places.toString()), beans)
        .close();
    assertThat(messages)
        .anyMatch(it -> it.contains("caller calls callee"))
        .anyMatch(it -> it.contains("reference calls callee"))
        .anyMatch(it -> it.contains("baseCaller calls inherited"))
        .anyMatch(it -> it.contains("BypassesProxy.privateMethod() is @Locked and private"))
        .anyMatch(it -> it.contains("BypassesProxy.finalMethod() is @Locked and final"))
        .anyMatch(it -> it.contains("BypassesProxy.staticMethod() is @Locked and static"))
        .anyMatch(it -> it.contains("Early") && it.contains("no proxy"));
  }

  static class Overloads {
    public void pay(String id) {
      pay(Long.parseLong(id));
    }

    @Locked("pay")
    public void pay(long id) {}
  }

  @Test
  void unlockedOverload_thatCallsTheLockedOne_failsStartup() {
    assertThatThrownBy(() -> TestApplication.start(STORE, Overloads.class))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("pay calls pay");
  }

  @Test
  void exemptPlace_isSilent_evenInStrictMode() {
    Map<String, Object> exempt =
        Map.of("holdfast.spring.strict", true, "holdfast.spring.strict-exempt", "Base.baseCaller");
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      TestApplication.start(STORE, exempt, Base.class).close();
      assertThat(warnings.messages()).isEmpty();
    }
  }

  @Test
  void annotationOnAnInterfaceOrClass_applies() {
    try (var context = TestApplication.start(STORE, Implementation.class, AnnotatedClass.class)) {
      assertThat(context.getBean(Contract.class).name()).isEqualTo("contract");
      assertThat(context.getBean(AnnotatedClass.class).name()).isEqualTo("whole");
      assertThat(context.getBean(AnnotatedClass.class)).hasToString("none");
    }
  }
}
