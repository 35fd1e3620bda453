package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.testing.LogCapture;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.autoproxy.DefaultAdvisorAutoProxyCreator;
import org.springframework.aop.support.AopUtils;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.ApplicationListener;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.event.ContextRefreshedEvent;
import org.springframework.context.event.EventListener;
import org.springframework.scheduling.annotation.Async;
import org.springframework.scheduling.annotation.EnableAsync;
import org.springframework.scheduling.annotation.EnableScheduling;
import org.springframework.scheduling.annotation.Scheduled;
import org.springframework.util.ReflectionUtils;

/** A framework that keeps its own reference to a bean takes the lock, or startup reports it. */
@SuppressWarnings({"UnusedMethod", "UnusedVariable", "NullAway.Init"}) // Spring uses the members.
class CircularReferenceTest {

  private static final String STORE = "memory://CircularReferenceTest";

  private final LogCapture warnings = LogCapture.of("dev.holdfast.spring.report");

  @AfterEach
  void close() {
    warnings.close();
  }

  /** Records for each call whether it had a lock. */
  @EnableScheduling
  @EnableAsync
  static class Calls {
    final List<Boolean> locked = new CopyOnWriteArrayList<>();

    void add() {
      locked.add(Locks.currentLease().isPresent());
    }
  }

  abstract static class Recording {
    @Autowired Calls calls;
  }

  @Retention(RetentionPolicy.RUNTIME)
  @interface Listener {}

  /** Registers listeners as the post-processors for JMS, Kafka and RabbitMQ do. */
  static class ListenerContainer implements BeanPostProcessor, SmartInitializingSingleton {
    private final List<Runnable> listeners = new ArrayList<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      for (Method method : AopUtils.getTargetClass(bean).getDeclaredMethods()) {
        if (method.isAnnotationPresent(Listener.class)) {
          Method invocable = AopUtils.selectInvocableMethod(method, bean.getClass());
          ReflectionUtils.makeAccessible(invocable);
          listeners.add(() -> ReflectionUtils.invokeMethod(invocable, bean));
        }
      }
      if (bean instanceof Handler handler) {
        listeners.add(handler::handle);
      }
      if (bean instanceof GenericHandler<?>) {
        @SuppressWarnings("unchecked") // There is only one.
        GenericHandler<String> handler = (GenericHandler<String>) bean;
        listeners.add(() -> handler.handle("generic"));
      }
      if (bean instanceof KeptByClass kept) {
        listeners.add(kept::run);
      }
      return bean;
    }

    @Override
    public void afterSingletonsInstantiated() {
      listeners.forEach(Runnable::run);
    }
  }

  interface Handler {
    void handle();
  }

  static class SelfInjectingJob extends Recording {
    @Autowired SelfInjectingJob self;

    @Scheduled(fixedDelay = 3_600_000)
    @Locked(name = "self", atLeast = "0")
    public void run() {
      calls.add();
    }
  }

  static class JobInCycle extends Recording {
    @Autowired Partner partner;

    @Scheduled(fixedDelay = 3_600_000)
    @Locked(name = "cycle", atLeast = "0")
    public void run() {
      calls.add();
    }
  }

  static class Partner {
    @Autowired JobInCycle job;
  }

  static class JobThatLooksItselfUp extends Recording {
    @Autowired
    void lookUp(BeanFactory beans) {
      assertThat(beans.getBean(JobThatLooksItselfUp.class)).isNotNull();
    }

    @Async
    @Scheduled(fixedDelay = 3_600_000)
    @Locked(name = "lookup", atLeast = "0")
    public void run() {
      calls.add();
    }
  }

  static class MessageListener extends Recording {
    @Autowired MessageListener self;

    @Listener
    @Locked("message")
    public void onMessage() {
      calls.add();
    }
  }

  static class KeptByInterface extends Recording implements Handler {
    @Autowired Handler self;

    @Override
    @Locked("interface")
    public void handle() {
      calls.add();
    }
  }

  static final class FinalHandler extends KeptByInterface {}

  static class HandlerWithFinalMethod extends KeptByInterface {
    @Override
    public final void handle() {
      calls.add();
    }
  }

  static class HandlerWithPrivateConstructor extends KeptByInterface {
    private HandlerWithPrivateConstructor() {}
  }

  interface GenericHandler<T> {
    void handle(T message);
  }

  static class KeptByGenericInterface extends Recording implements GenericHandler<String> {
    @Autowired GenericHandler<String> self;

    @Override
    @Locked("#{#p0}")
    public void handle(String message) {
      calls.add();
    }
  }

  static class KeptByClass extends Recording {
    @Autowired KeptByClass self;

    @Locked("class")
    public void run() {
      calls.add();
    }
  }

  static class AnnotatedEventListener extends Recording {
    @Autowired AnnotatedEventListener self;

    @EventListener(ContextRefreshedEvent.class)
    @Locked("annotated")
    public void onRefresh() {
      calls.add();
    }
  }

  static class TypedEventListener extends Recording
      implements ApplicationListener<ContextRefreshedEvent> {
    @Autowired ApplicationListener<ContextRefreshedEvent> self;

    @Override
    @Locked("typed")
    public void onApplicationEvent(ContextRefreshedEvent event) {
      calls.add();
    }
  }

  interface Startable extends SmartLifecycle {}

  static class Started extends Recording implements Startable {
    @Autowired Startable self;

    @Override
    @Locked("start")
    public void start() {
      calls.add();
    }

    @Override
    public void stop() {}

    @Override
    public boolean isRunning() {
      return false;
    }
  }

  static class PrivateTrigger extends Recording {
    @Autowired Relay relay;

    @Scheduled(fixedDelay = 3_600_000)
    private void trigger() {
      relay.run();
    }

    @Locked("private")
    public void run() {
      calls.add();
    }
  }

  static class Relay {
    @Autowired PrivateTrigger target;

    void run() {
      target.run();
    }
  }

  interface Task {
    void run();
  }

  static class TriggerOutsideTheInterface extends Recording implements Task {
    @Autowired Task self;

    @Scheduled(fixedDelay = 3_600_000)
    public void trigger() {
      self.run();
    }

    @Override
    @Locked("outside")
    public void run() {
      calls.add();
    }
  }

  @ParameterizedTest
  @ValueSource(
      classes = {
        SelfInjectingJob.class,
        JobThatLooksItselfUp.class,
        MessageListener.class,
        KeptByInterface.class,
        KeptByGenericInterface.class,
        HandlerWithPrivateConstructor.class,
        KeptByClass.class,
        AnnotatedEventListener.class,
        TypedEventListener.class,
        Started.class
      })
  void beanThatRefersToItself_isCalledUnderItsLock(Class<?> bean) {
    assertOneLockedCall(bean);
  }

  @ParameterizedTest
  @ValueSource(classes = {FinalHandler.class, HandlerWithFinalMethod.class})
  void beanThatASubclassCannotIntercept_isCalledUnderItsLock(Class<?> bean) {
    runOneLockedCall(bean);
  }

  @Test
  void jobInACycle_isLockedInEitherOrderOfCreation() {
    assertOneLockedCall(JobInCycle.class, Partner.class);
    assertOneLockedCall(Partner.class, JobInCycle.class);
  }

  interface LockedHandler extends Handler {
    @Override
    @Locked("interface")
    void handle();
  }

  /** A second creator finds the interface's annotation on the first proxy. */
  static class ProxiedTwice extends KeptByInterface implements LockedHandler {}

  @ParameterizedTest
  @ValueSource(classes = {ProxiedTwice.class, KeptByInterface.class})
  void beanWithASecondProxyCreator_isCreatedAndLocked(Class<?> bean) {
    try (var context = start(DefaultAdvisorAutoProxyCreator.class, bean)) {
      // Spring 6.2 starts without a bean whose circular reference it has refused.
      assertThat(context.getBeanFactory().getSingletonNames())
          .anyMatch(it -> it.endsWith(bean.getSimpleName()));
      assertThat(context.getBean(Calls.class).locked).containsExactly(true);
    }
  }

  @Listener
  static class AnnotatedHandler extends KeptByInterface {
    private AnnotatedHandler() {}
  }

  /** Finds its beans by an annotation on their class, which a subclass does not inherit. */
  static class ContainerForClasses implements BeanPostProcessor {
    final List<Handler> handlers = new ArrayList<>();

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean.getClass().isAnnotationPresent(Listener.class)) {
        handlers.add((Handler) bean);
      }
      return bean;
    }
  }

  @Test
  void postProcessorThatReadsTheClass_findsItsAnnotation() {
    try (var context =
        TestApplication.start(
            STORE, Calls.class, ContainerForClasses.class, AnnotatedHandler.class)) {
      context.getBean(ContainerForClasses.class).handlers.forEach(Handler::handle);
      assertThat(context.getBean(Calls.class).locked).containsExactly(true);
    }
  }

  @Test
  void privateTriggerInACycle_stillCallsTheLockedMethod() {
    assertOneLockedCall(PrivateTrigger.class, Relay.class);
  }

  @Test
  void interfaceMethodOfABeanThatStaysBare_causesAWarning() {
    runOneLockedCall(TriggerOutsideTheInterface.class);
    assertThat(warnings.messages()).singleElement().asString().contains("run() takes no lock if");
  }

  private void assertOneLockedCall(Class<?>... beans) {
    runOneLockedCall(beans);
    assertThat(warnings.messages()).isEmpty();
  }

  private static void runOneLockedCall(Class<?>... beans) {
    try (var context = start(beans)) {
      List<Boolean> locked = context.getBean(Calls.class).locked;
      await().atMost(Duration.ofMinutes(1)).until(() -> !locked.isEmpty());
      assertThat(locked).containsExactly(true);
    }
  }

  private static AnnotationConfigApplicationContext start(Class<?>... beans) {
    List<Class<?>> all = new ArrayList<>(List.of(Calls.class, ListenerContainer.class));
    all.addAll(List.of(beans));
    return TestApplication.start(STORE, all.toArray(Class<?>[]::new));
  }

  @Retention(RetentionPolicy.RUNTIME)
  @interface Injected {}

  static class FieldInjector implements BeanPostProcessor {
    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      if (bean instanceof WithInjectedField target) {
        target.text = "injected";
      } else if (bean instanceof TaskWithInjectedField task) {
        task.text = "injected";
      }
      return bean;
    }
  }

  static class WithInjectedField {
    @Autowired WithInjectedField self;
    @Injected @Nullable String text;

    @Locked("field")
    public @Nullable String text() {
      return text;
    }
  }

  @Test
  void postProcessorThatNeedsTheTarget_stillGetsIt() {
    try (var context = start(FieldInjector.class, WithInjectedField.class)) {
      assertThat(context.getBean(WithInjectedField.class).text()).isEqualTo("injected");
      assertThat(warnings.messages()).isEmpty();
    }
  }

  static class TaskWithInjectedField implements Task {
    @Autowired Task self;
    @Injected @Nullable String text;

    @Override
    @Locked("field")
    public void run() {
      assertThat(text).isEqualTo("injected");
    }
  }

  @Test
  void postProcessorThatNeedsTheTarget_getsItDespiteALockedInterfaceMethod() {
    try (var context = start(FieldInjector.class, TaskWithInjectedField.class)) {
      context.getBean(Task.class).run();
      assertThat(warnings.messages()).singleElement().asString().contains("does not forward text");
    }
  }

  static class WithPrivateListener {
    @Listener
    private void onMessage() {}
  }

  static class UnreachableJob extends WithPrivateListener {
    @Autowired UnreachableJob self;

    @Scheduled(cron = "0 0 0 1 1 *")
    @Locked("unreachable")
    public void run() {}
  }

  static class UnreachableFencedJob extends WithPrivateListener {
    @Autowired UnreachableFencedJob self;

    @Scheduled(cron = "0 0 0 1 1 *")
    @Locked(name = "unreachable", fenced = true)
    public void run() {}
  }

  @Test
  void proxyThatCannotForwardACallback_isReported() {
    start(UnreachableJob.class).close();
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .contains("UnreachableJob.run() takes no lock", "circular reference", "onMessage");

    // Startup gets as far as the fence's own requirements, which this application does not meet.
    assertThatThrownBy(() -> start(UnreachableFencedJob.class))
        .hasStackTraceContaining("no JDBC or JPA transaction manager");
    assertThat(warnings.messages())
        .last()
        .asString()
        .contains("UnreachableFencedJob.run() takes no lock");
  }

  static class Initialized implements InitializingBean {
    @Override
    @Locked("init")
    public void afterPropertiesSet() {}
  }

  static class Declared {
    @Locked("open")
    public void open() {}

    @Locked("close")
    public void close() {}

    @Locked("other")
    public void other() {}
  }

  static class Declaration {
    @Bean(initMethod = "open", destroyMethod = "")
    Declared declared() {
      return new Declared();
    }
  }

  static class Destroyed implements DisposableBean {
    @Override
    @Locked("destroy")
    public void destroy() {}
  }

  static class InferredDeclaration {
    @Bean
    Declared declared() {
      return new Declared();
    }
  }

  @Test
  void lifecycleCallbacks_failStartup() {
    Map.of(
            Initialized.class, "afterPropertiesSet",
            Destroyed.class, "destroy",
            Declaration.class, "open",
            InferredDeclaration.class, "close")
        .forEach((bean, method) ->
            assertThatThrownBy(() -> start(bean))
                .hasMessageContaining(
                    method + "() is @Locked and initializes or destroys its bean"));
  }
}
