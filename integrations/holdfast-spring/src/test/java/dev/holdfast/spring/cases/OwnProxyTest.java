package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.util.ArrayList;
import java.util.HashMap;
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

/** A bean's call of its own locked method is reported if, and only if, it takes no lock. */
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
  @SuppressWarnings({"AnonymousToLambda", "Convert2Lambda", "StaticAssignmentInConstructor"})
  static class OnThis {
    static OnThis instance;
    @Lazy @Autowired OnThis self;
    private final OnThis alias = this;
    private final Map<String, OnThis> registry = new HashMap<>();
    private OnThis absent;

    OnThis() {
      instance = this;
    }

    @Locked("pay")
    public String pay() {
      return heldLock();
    }

    private OnThis me() {
      return this;
    }

    private String parameter(OnThis target) {
      return target.pay();
    }

    public String afterProxy() {
      self.pay();
      return pay();
    }

    public String variable() {
      Object me = this;
      return ((OnThis) me).pay();
    }

    public String field() {
      return alias.pay();
    }

    public String staticField() {
      return instance.pay();
    }

    public String result() {
      return me().pay();
    }

    public String branch() {
      return (absent != null ? absent : this).pay();
    }

    public String loop() {
      String last = "";
      OnThis target = self;
      for (int i = 0; i < 2; i++) {
        last = target.pay();
        target = this;
      }
      return last;
    }

    public String handler() {
      OnThis target = self;
      try {
        target = this;
        return absent.toString();
      } catch (RuntimeException expected) {
        return target.pay();
      }
    }

    public String jdk() {
      return Objects.requireNonNullElse(absent, this).pay();
    }

    public String unbound() {
      return Optional.of(this).map(OnThis::pay).orElseThrow();
    }

    public String bound() {
      Supplier<String> reference = this::pay;
      return reference.get();
    }

    public String staticGetter() {
      return getInstance().pay();
    }

    private static OnThis getInstance() {
      return instance;
    }

    public String container() {
      registry.put("", this);
      return registry.values().iterator().next().pay();
    }

    public String created() {
      return new OnThis().pay();
    }

    public String inner() {
      return new Supplier<String>() {
        @Override
        public String get() {
          return pay();
        }
      }.get();
    }

    public List<String> calls() {
      return List.of(
          parameter(this),
          afterProxy(),
          variable(),
          field(),
          staticField(),
          result(),
          branch(),
          loop(),
          handler(),
          jdk(),
          unbound(),
          bound(),
          staticGetter(),
          container(),
          created(),
          inner());
    }
  }

  /** Has the shape of Spring's QuartzJobBean. */
  static class FinalCaller {
    public final String execute(Object context) {
      return pay();
    }

    public void log() {
      System.getLogger("job").log(System.Logger.Level.TRACE, this);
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

  static class FinalCallerPassedOn extends FinalCaller {
    public void register(List<FinalCaller> handlers) {
      handlers.add(this);
    }
  }

  @Test
  void finalMethod_runsOnTheProxy_unlessTheBeanItselfCanBeCalled() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.intercept.LockedChecks");
        var context = TestApplication.start(STORE, FinalCaller.class)) {
      assertThat(context.getBean(FinalCaller.class).execute("")).isEqualTo("pay");
      assertThat(warnings.messages()).isEmpty();
    }
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.intercept.LockedChecks");
        var context =
            TestApplication.start(STORE, FinalCallerOnThis.class, FinalCallerPassedOn.class)) {
      List<FinalCaller> handlers = new ArrayList<>();
      context.getBean(FinalCallerPassedOn.class).register(handlers);
      assertThat(handlers.get(0).execute("")).isEqualTo(NO_LOCK);
      assertThat(context.getBean(FinalCallerOnThis.class).other()).isEqualTo(NO_LOCK);
      assertThat(warnings.messages()).hasSize(2).allMatch(it -> it.contains("execute calls pay"));
    }
  }

  @Test
  void callsThroughTheProxy_startInStrictMode_andTakeTheLock() {
    Map<String, Object> strict = Map.of("holdfast.spring.strict", true);
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.intercept.LockedChecks");
        var context =
            TestApplication.start(STORE, strict, ThroughProxy.class, Beans.class, Unbound.class)) {
      assertThat(context.getBean(ThroughProxy.class).calls()).hasSize(13).containsOnly("pay");
      assertThat(context.getBean(Unbound.class).call()).isEqualTo("pay");
      assertThat(warnings.messages()).isEmpty();
    }
  }

  @Test
  void callsOnThis_takeNoLock_andEachIsReportedOnce() {
    try (LogCapture warnings = LogCapture.of("dev.holdfast.spring.intercept.LockedChecks");
        var context = TestApplication.start(STORE, OnThis.class)) {
      assertThat(context.getBean(OnThis.class).calls()).hasSize(16).containsOnly(NO_LOCK);
      List<String> callers = new ArrayList<>();
      for (String text : warnings.messages()) {
        Pattern.compile("(\\w+) calls pay")
            .matcher(text)
            .results()
            .forEach(it -> callers.add(it.group(1)));
      }
      assertThat(callers)
          .containsExactlyInAnyOrder(
              "parameter",
              "afterProxy",
              "variable",
              "field",
              "staticField",
              "result",
              "branch",
              "loop",
              "handler",
              "jdk",
              "unbound",
              "bound",
              "staticGetter",
              "container",
              "created",
              "get");
    }
  }
}
