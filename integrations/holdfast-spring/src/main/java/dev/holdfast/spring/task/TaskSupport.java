package dev.holdfast.spring.task;

import static dev.holdfast.spring.support.Libraries.hasClass;
import static dev.holdfast.spring.support.Libraries.property;
import static org.springframework.aop.support.AopUtils.invokeJoinpointUsingReflection;

import dev.holdfast.spring.bytecode.AnnotatedSubclass;
import dev.holdfast.spring.held.Task;
import dev.holdfast.spring.support.ClassProxies;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Method;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.aopalliance.intercept.MethodInterceptor;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.Advisor;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.support.DefaultPointcutAdvisor;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.context.SmartLifecycle;
import org.springframework.context.annotation.DeferredImportSelector;
import org.springframework.core.PriorityOrdered;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.scheduling.SchedulingAwareRunnable;
import org.springframework.scheduling.TaskScheduler;
import org.springframework.scheduling.annotation.AsyncAnnotationAdvisor;
import org.springframework.scheduling.annotation.SchedulingConfigurer;
import org.springframework.scheduling.config.ScheduledTaskRegistrar;
import org.springframework.util.ClassUtils;
import org.springframework.web.context.request.NativeWebRequest;
import org.springframework.web.context.request.async.CallableProcessingInterceptor;
import org.springframework.web.servlet.config.annotation.AsyncSupportConfigurer;
import org.springframework.web.servlet.config.annotation.WebMvcConfigurer;

/**
 * Adds the hooks that run Spring's units of work as {@link Task}s. None gives a bean a new proxy.
 * The import is deferred, so that they follow the application's own configurers.
 */
public final class TaskSupport implements DeferredImportSelector {
  private static final MethodInterceptor AS_TASK =
      call -> {
        try (var _ = new Task(/* job= */ null)) {
          return call.proceed();
        }
      };

  @Override
  public String[] selectImports(AnnotationMetadata importing) {
    List<Class<?>> beans = new ArrayList<>(List.of(Async.class, Jobs.class, Listeners.class));
    if (hasClass("org.springframework.web.servlet.DispatcherServlet")) {
      beans.add(Callables.class);
    }
    return beans.stream().map(Class::getName).toArray(String[]::new);
  }

  /** A proxy that survives casts to the target's class; or the target, if there can be none. */
  private static Object subclass(Object target, InvocationHandler handler, Class<?>... interfaces) {
    Class<?> type = target.getClass();
    return ClassProxies.hasFinalMethod(type)
        ? target
        : AnnotatedSubclass.create(type, type.getClassLoader(), interfaces, handler).orElse(target);
  }

  /** Spring creates a processor with these interfaces before ordinary ones, and runs it after. */
  static final class Async implements MergedBeanDefinitionPostProcessor, PriorityOrdered {
    @Override
    public int getOrder() {
      return LOWEST_PRECEDENCE;
    }

    @Override
    public void postProcessMergedBeanDefinition(RootBeanDefinition bean, Class<?> of, String id) {}

    @Override
    public Object postProcessAfterInitialization(Object bean, @Nullable String name) {
      if (bean instanceof Advised proxy && !proxy.isFrozen()) {
        for (Advisor advisor : proxy.getAdvisors()) {
          if (advisor instanceof AsyncAnnotationAdvisor async) {
            // The next advice is the first one on the executor's thread.
            var task = new DefaultPointcutAdvisor(async.getPointcut(), AS_TASK);
            proxy.addAdvisor(proxy.indexOf(async) + 1, task);
          }
        }
      }
      return bean;
    }
  }

  /** Wraps what {@code @EnableScheduling} hands to a scheduler. */
  record Jobs(ListableBeanFactory beans) implements SchedulingConfigurer {
    @Override
    public void configureTasks(ScheduledTaskRegistrar registrar) {
      MethodInterceptor last =
          call -> {
            wrap(call.getMethod(), call.getArguments());
            return call.proceed();
          };
      // A scheduler's advice must see the original job: ShedLock's would not lock a wrapped one.
      boolean advised = false;
      for (TaskScheduler bean : beans.getBeansOfType(TaskScheduler.class, false, false).values()) {
        advised |= bean instanceof Advised;
        if (bean instanceof Advised proxy && !proxy.isFrozen()) {
          proxy.addAdvice(last);
        }
      }
      TaskScheduler scheduler = registrar.getScheduler();
      if (!advised && scheduler != null) {
        InvocationHandler handler =
            (_, method, arguments) -> {
              wrap(method, arguments);
              return invokeJoinpointUsingReflection(scheduler, method, arguments);
            };
        registrar.setScheduler(subclass(scheduler, handler));
      }
    }

    private static void wrap(Method method, @Nullable Object[] arguments) {
      if (ClassUtils.hasMethod(TaskScheduler.class, method.getName(), method.getParameterTypes())
          && arguments.length > 0
          && arguments[0] instanceof Runnable job) {
        arguments[0] = new Job(job);
      }
    }
  }

  private record Job(Runnable job) implements SchedulingAwareRunnable {
    @Override
    public void run() {
      try (Task task = new Task(this)) {
        job.run();
        task.returned = true;
      }
    }

    @Override
    public @Nullable String getQualifier() {
      return job instanceof SchedulingAwareRunnable aware ? aware.getQualifier() : null;
    }

    @Override
    public String toString() {
      return job.toString();
    }
  }

  /** Wraps each container's listener before it starts. The libraries share methods, but no type. */
  record Listeners(ListableBeanFactory beans) implements SmartLifecycle {
    @Override
    public void start() {
      for (Class<?> type :
          classes(
              "org.springframework.amqp.rabbit.listener.RabbitListenerEndpointRegistry",
              "org.springframework.jms.config.JmsListenerEndpointRegistry",
              "org.springframework.kafka.config.KafkaListenerEndpointRegistry")) {
        for (Object registry : beans.getBeansOfType(type, false, false).values()) {
          if (property(registry, "getListenerContainers") instanceof Collection<?> containers) {
            containers.forEach(Listeners::wrap);
          }
        }
      }
    }

    private static void wrap(Object container) {
      try {
        Object kafka = property(container, "getContainerProperties");
        Object listener = property(kafka == null ? container : kafka, "getMessageListener");
        if (listener instanceof Advised proxy && proxy.indexOf(AS_TASK) < 0) {
          proxy.addAdvice(0, AS_TASK); // Kafka would repeat its advice on a second proxy.
        } else if (listener != null && listener.getClass() == ClassUtils.getUserClass(listener)) {
          // Kafka retries and observes differently behind an AOP proxy, or without its own adapter.
          String delegating = "org.springframework.kafka.listener.DelegatingMessageListener";
          InvocationHandler handler =
              (_, method, arguments) -> {
                if (!method.getDeclaringClass().isInstance(listener)) { // Or else isAsyncReplies.
                  return method.getName().equals("getDelegate") ? listener : false;
                }
                try (var _ =
                    method.getName().startsWith("onMessage") ? new Task(/* job= */ null) : null) {
                  return invokeJoinpointUsingReflection(listener, method, arguments);
                }
              };
          Object proxy =
              subclass(listener, handler, kafka == null ? classes() : classes(delegating));
          ClassUtils.getMethod(container.getClass(), "setupMessageListener", (Class<?>[]) null)
              .invoke(container, proxy);
        }
      } catch (RuntimeException | ReflectiveOperationException unsupported) {
        // A custom container need not reveal its listener. It must start nevertheless.
      }
    }

    private static Class<?>[] classes(String... names) {
      return Stream.of(names)
          .filter(it -> hasClass(it))
          .map(it -> ClassUtils.resolveClassName(it, Listeners.class.getClassLoader()))
          .toArray(Class<?>[]::new);
    }

    @Override
    public int getPhase() {
      return Integer.MIN_VALUE;
    }

    @Override
    public void stop() {}

    @Override
    public boolean isRunning() {
      return false;
    }
  }

  /** Covers the work that Spring MVC runs on its executor. */
  static final class Callables implements WebMvcConfigurer, CallableProcessingInterceptor {
    // Not in the request, which a timeout may end while the work runs.
    private static final ThreadLocal<Task> RUNNING = new ThreadLocal<>();

    @Override
    public void configureAsyncSupport(AsyncSupportConfigurer configurer) {
      configurer.registerCallableInterceptors(this);
    }

    @Override
    public <T> void preProcess(NativeWebRequest request, Callable<T> work) {
      RUNNING.set(new Task(/* job= */ null));
    }

    @Override
    public <T> void postProcess(
        NativeWebRequest request, Callable<T> work, @Nullable Object value) {
      try (var _ = RUNNING.get()) {
        RUNNING.remove();
      }
    }
  }
}
