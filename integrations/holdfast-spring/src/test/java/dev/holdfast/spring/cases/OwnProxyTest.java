package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.context.annotation.Lazy;

/** A bean's call of its own locked method is reported only if it cannot take the lock. */
class OwnProxyTest {

  private static final String STORE = "memory://OwnProxyTest";
  private static final String NO_LOCK = "no lock";

  private static String heldLock() {
    return Locks.currentLease().map(Lease::name).orElse(NO_LOCK);
  }

  static class Beans {
    @Autowired BeanFactory beans;

    @SuppressWarnings("unchecked")
    <T> T proxyOf(T bean) {
      return (T) beans.getBean(bean.getClass());
    }
  }

  @SuppressWarnings({"AnonymousToLambda", "Convert2Lambda"})
  static class ThroughProxy {
    @Lazy @Autowired ThroughProxy self;
    @Lazy @Autowired ThroughProxy withDefault = this;
    @Autowired ObjectProvider<ThroughProxy> provider;
    @Autowired BeanFactory beans;
    @Autowired Beans helper;

    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    @Locked("pay")
    public String pay(long id, Object argument) {
      return heldLock();
    }

    public ThroughProxy fluent() {
      return this;
    }

    private ThroughProxy proxy() {
      return self;
    }

    private String payOn(ThroughProxy target) {
      return target.pay();
    }

    private String replacedInLoop() {
      String last = "";
      ThroughProxy target = this;
      for (int i = 0; i < 2; i++) {
        if (i > 0) {
          last = target.pay();
        }
        target = self;
      }
      return last;
    }

    private String replacedInTry() {
      ThroughProxy target = this;
      try {
        target = self;
        return beans.getBean("absent").toString();
      } catch (RuntimeException expected) {
        return target.pay();
      }
    }

    public List<String> calls() {
      ThroughProxy variable = self;
      Supplier<String> lambda = () -> self.pay();
      Supplier<String> reference = self::pay;
      Supplier<String> inner =
          new Supplier<>() {
            @Override
            public String get() {
              return self.pay();
            }
          };
      return List.of(
          self.pay(),
          self.pay(1, this),
          self.pay(beans == null ? 1 : 2, beans == null ? self : this),
          (self != null ? self : this).pay(),
          Objects.requireNonNullElse(self, this).pay(),
          replacedInLoop(),
          replacedInTry(),
          variable.pay(),
          proxy().pay(),
          payOn(self),
          self.fluent().pay(),
          withDefault.pay(),
          provider.getObject().pay(),
          beans.getBean(getClass()).pay(),
          helper.proxyOf(this).pay(),
          lambda.get(),
          reference.get(),
          inner.get());
    }
  }

  static class Unbound {
    @Lazy @Autowired Unbound self;

    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    public String call() {
      return Optional.of(self).map(Unbound::pay).orElseThrow();
    }
  }

  /** Each method that returns a string makes one call on {@code this}. */
  @SuppressWarnings({"AnonymousToLambda", "Convert2Lambda"})
  static class OnThis {
    @Lazy @Autowired OnThis self;
    private OnThis absent;

    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    @Locked("pay")
    public String pay(long id, Object argument) {
      return heldLock();
    }

    public String afterProxy() {
      self.pay();
      return pay();
    }

    public String variable() {
      Object me = this;
      return ((OnThis) me).pay();
    }

    public String branchingArguments() {
      return pay(
          absent == null ? 1 : 2,
          switch (hashCode() % 3) {
            case 0 -> self;
            case 1 -> new long[2][2];
            default -> absent;
          });
    }

    public String loop() {
      String last = "";
      for (int i = 0; i < 2; i++) {
        last = pay();
      }
      return last;
    }

    public String handler() {
      try {
        return absent.toString();
      } catch (RuntimeException expected) {
        return pay();
      }
    }

    public String bound() {
      Supplier<String> reference = this::pay;
      return reference.get();
    }

    public String lambda() {
      return Optional.of(1L).map(id -> pay(id, "")).orElseThrow();
    }

    public String inner() {
      return new Supplier<String>() {
        @Override
        public String get() {
          return pay();
        }
      }.get();
    }

    class Inner {
      final String initialized = pay();

      class Innermost {
        String nested() {
          return pay();
        }
      }
    }

    public List<String> calls() {
      return List.of(
          afterProxy(),
          variable(),
          branchingArguments(),
          loop(),
          handler(),
          bound(),
          lambda(),
          inner(),
          new Inner().initialized,
          new Inner().new Innermost().nested());
    }
  }

  /** Has the shape of Spring's QuartzJobBean. */
  static class FinalCaller {
    public final String execute(Object context) {
      return pay();
    }

    @Locked("pay")
    public String pay() {
      return heldLock();
    }
  }

  static class FinalCallerOnThis extends FinalCaller {
    public String other() {
      return execute("");
    }
  }

  @Test
  void finalMethod_runsOnTheProxy_unlessTheBeanCallsIt() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, FinalCaller.class)) {
      assertThat(context.getBean(FinalCaller.class).execute("")).isEqualTo("pay");
      assertThat(warnings.messages()).isEmpty();
    }
    assertRefused("execute calls pay", Map.of(), FinalCallerOnThis.class);
    try (var context =
        TestApplication.start(STORE, exempt("FinalCallerOnThis"), FinalCallerOnThis.class)) {
      assertThat(context.getBean(FinalCallerOnThis.class).other()).isEqualTo(NO_LOCK);
    }
  }

  private static Map<String, Object> exempt(String places) {
    return Map.of("holdfast.spring.strict-exempt", places);
  }

  private static void assertRefused(String call, Map<String, Object> properties, Class<?> bean) {
    assertThatThrownBy(() -> TestApplication.start(STORE, properties, bean))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining(call);
  }

  static class InnerConstructor {
    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    class Receipt {
      final String lock = pay();
    }
  }

  static class NestedConstructor {
    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    static class Receipt {
      final String lock;

      Receipt(NestedConstructor proxy) {
        lock = proxy.pay();
      }
    }
  }

  @Test
  void callInAConstructor_isRefusedOnlyIfItIsOnTheOuterObject() {
    assertRefused("<init> calls pay", Map.of(), InnerConstructor.class);
    try (var context = TestApplication.start(STORE, NestedConstructor.class)) {
      assertThat(new NestedConstructor.Receipt(context.getBean(NestedConstructor.class)).lock)
          .isEqualTo("pay");
    }
  }

  @Test
  void callsThroughTheProxy_startInStrictMode_andTakeTheLock() {
    Map<String, Object> strict = Map.of("holdfast.spring.strict", true);
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context =
            TestApplication.start(STORE, strict, ThroughProxy.class, Beans.class, Unbound.class)) {
      assertThat(context.getBean(ThroughProxy.class).calls()).hasSize(18).containsOnly("pay");
      assertThat(context.getBean(Unbound.class).call()).isEqualTo("pay");
      assertThat(warnings.messages()).isEmpty();
    }
  }

  @Test
  void callsOnThis_takeNoLock_andEachIsReportedOnce() {
    assertRefused("calls pay", Map.of(), OnThis.class);
    try (var context = TestApplication.start(STORE, exempt("OnThis"), OnThis.class)) {
      assertThat(context.getBean(OnThis.class).calls()).hasSize(10).containsOnly(NO_LOCK);
    }
    // Startup stops at the first call, but all calls of a later object are logged.
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");
        var context = TestApplication.start(STORE, Object.class)) {
      context.getBeanFactory().createBean(OnThis.class);
      List<String> callers = new ArrayList<>();
      for (String text : warnings.messages()) {
        Pattern.compile("(\\S+) calls pay")
            .matcher(text)
            .results()
            .forEach(it -> callers.add(it.group(1)));
      }
      assertThat(callers)
          .containsExactlyInAnyOrder(
              "afterProxy",
              "variable",
              "branchingArguments",
              "loop",
              "handler",
              "bound",
              "lambda$lambda$0",
              "get",
              "<init>",
              "nested");
    }
  }
}
