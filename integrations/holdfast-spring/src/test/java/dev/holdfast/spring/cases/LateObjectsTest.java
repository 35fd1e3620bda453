package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.config.AutowireCapableBeanFactory;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Scope;

/** A class that no bean definition shows is checked when Spring first creates an object of it. */
class LateObjectsTest {

  private static final String STORE = "memory://LateObjectsTest";
  private static final Map<String, Object> STRICT = Map.of("holdfast.spring.strict", true);

  static class SelfCalling {
    public void caller() {
      callee();
    }

    @Locked("callee")
    public void callee() {}
  }

  static class Unproxyable {
    @SuppressWarnings("UnusedMethod")
    @Locked("private")
    private void privateMethod() {}

    @Locked("final")
    public final void finalMethod() {}
  }

  /** Has the shape of Spring's QuartzJobBean. */
  @Locked("template")
  static class TemplateMethod {
    public final boolean execute(Object context) {
      return holdsLock();
    }

    public boolean holdsLock() {
      return Locks.currentLease().isPresent();
    }
  }

  static class HidingPrototype {
    @Bean
    @Scope("prototype")
    Object hidden() {
      return new SelfCalling();
    }
  }

  static class CreatingAtStartup {
    CreatingAtStartup(AutowireCapableBeanFactory beans) {
      beans.createBean(SelfCalling.class);
    }
  }

  @Test
  void methodsThatBypassTheProxy_areReportedOncePerClass() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, HidingPrototype.class)) {
      for (int i = 0; i < 2; i++) {
        context.getBean("hidden");
        context.getBeanFactory().createBean(Unproxyable.class);
      }

      assertThat(warnings.messages())
          .hasSize(3)
          .anyMatch(it -> it.contains("caller calls callee"))
          .anyMatch(it -> it.contains("privateMethod() is @Locked and private"))
          .anyMatch(it -> it.contains("finalMethod() is @Locked and final"));
    }
  }

  @Test
  void objectCreatedDuringStartup_isReported() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report")) {
      TestApplication.start(STORE, CreatingAtStartup.class).close();

      assertThat(warnings.messages()).singleElement().asString().contains("caller calls callee");
    }
  }

  static class LockedCaller {
    @Locked("callee")
    public void caller() {
      callee();
    }

    @Locked("callee")
    public void callee() {}
  }

  @Test
  void classOfABean_isNotReportedAgain() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, LockedCaller.class)) {
      context.getBeanFactory().createBean(LockedCaller.class);

      assertThat(warnings.messages()).hasSize(1);
    }
  }

  @Test
  void strictMode_onlyWarns() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, STRICT, HidingPrototype.class)) {
      assertThat(context.getBean("hidden")).isInstanceOf(SelfCalling.class);
      assertThat(warnings.messages()).hasSize(1);
    }
  }

  @Test
  void callFromAFinalMethod_takesTheLock_andIsNotReported() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, STRICT, HidingPrototype.class)) {
      assertThat(context.getBeanFactory().createBean(TemplateMethod.class).execute(context))
          .isTrue();
      assertThat(warnings.messages()).isEmpty();
    }
  }
}
