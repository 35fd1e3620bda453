package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.micrometer.LockMetrics;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.intercept.WaitObserver;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationHandler;
import io.micrometer.observation.ObservationRegistry;
import io.micrometer.observation.contextpropagation.ObservationThreadLocalAccessor;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import reactor.core.publisher.Mono;

/** Tests the beans that are conditional on Actuator and Micrometer. */
class ActuatorConfigurationTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final String OBSERVATION_KEY = ObservationThreadLocalAccessor.KEY;
  private static final String METRICS_BEAN = "holdfastLockMetrics";
  private static final ApplicationContextRunner RUNNER = TestContexts.runner();

  @Test
  void listenerAndCustomizerBeans_areAppliedToTheClient() {
    CompletableFuture<String> released = new CompletableFuture<>();
    LockListener listener =
        new LockListener() {
          @Override
          public void onRelease(LockKind kind, String name, Duration held, boolean handedOff) {
            released.complete(name);
          }
        };
    RUNNER
        .withBean(LockListener.class, () -> listener)
        .withBean(LockClientCustomizer.class, () -> builder -> builder.clientName("customized"))
        .run(context -> {
          assertThat(TestContexts.client(context).name()).isEqualTo("customized");
          TestContexts.client(context).lock("x").acquire(TIMEOUT).close();
          assertThat(released).succeedsWithin(TIMEOUT).isEqualTo("x");
        });
  }

  @Test
  void meters_needARegistry_andAreGroupedAsConfigured() {
    RUNNER.run(context -> assertThat(context).doesNotHaveBean(METRICS_BEAN));
    RUNNER
        .withClassLoader(new FilteredClassLoader(LockMetrics.class))
        .run(context -> assertThat(context).hasNotFailed().hasSingleBean(LockClient.class));
    ApplicationContextRunner metered =
        RUNNER.withBean(MeterRegistry.class, SimpleMeterRegistry::new);
    metered.run(context -> assertThat(acquireAndGetLockTag(context)).isEqualTo("none"));
    metered
        .withPropertyValues("holdfast.metrics.lock-names=all")
        .run(context -> assertThat(acquireAndGetLockTag(context)).isEqualTo("order:1"));
    metered
        .withPropertyValues("holdfast.metrics.lock-names=group")
        // Use a property source, because withPropertyValues would split the key at the pattern's
        // colon.
        .withInitializer(context ->
            context
                .getEnvironment()
                .getPropertySources()
                .addFirst(
                    new MapPropertySource(
                        "groups", Map.of("holdfast.metrics.groups[order:*]", "orders"))))
        .run(context -> assertThat(acquireAndGetLockTag(context)).isEqualTo("orders"));
  }

  @Test
  void getLock_isMetered() {
    MeterRegistry registry = new SimpleMeterRegistry();
    RUNNER
        .withBean(MeterRegistry.class, () -> registry)
        .withPropertyValues("holdfast.metrics.lock-names=all", "holdfast.key-prefix=shop:")
        .run(context -> {
          Lock lock = context.getBean(HoldfastTemplate.class).getLock("a");
          assertThat(lock.tryLock()).isTrue();
          lock.unlock();

          var holds = registry.find("holdfast.lock.hold").tag("lock", "shop:a");
          await()
              .atMost(TIMEOUT)
              .until(() -> holds.timers().stream().anyMatch(it -> it.count() == 1));
        });
  }

  @Test
  void customClient_getsMeters_unlessApplicationDefinesMetricsOrSeveralClients() {
    ApplicationContextRunner metered =
        RUNNER
            .withBean(MeterRegistry.class, SimpleMeterRegistry::new)
            .withBean("own", LockClient.class, () -> LockClient.connect("memory:"));
    metered.run(context -> assertThat(acquireAndGetLockTag(context)).isEqualTo("none"));
    metered
        .withBean(LockMetrics.class, () -> new LockMetrics(new SimpleMeterRegistry(), "own"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(METRICS_BEAN));
    metered
        .withBean("other", LockClient.class, () -> LockClient.connect("memory:"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(METRICS_BEAN));
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void mockedClient_doesNotFailStartup() {
    LockClient mock =
        (LockClient)
            Proxy.newProxyInstance(
                LockClient.class.getClassLoader(),
                new Class<?>[] {LockClient.class},
                (proxy, method, args) ->
                    method.getName().equals("hashCode")
                        ? Integer.valueOf(0)
                        : method.getName().equals("equals") ? proxy == args[0] : null);
    RUNNER
        .withBean(MeterRegistry.class, SimpleMeterRegistry::new)
        .withBean(LockClient.class, () -> mock)
        .run(context -> assertThat(context).hasNotFailed().hasBean(METRICS_BEAN));
  }

  private static String acquireAndGetLockTag(AssertableApplicationContext context)
      throws Exception {
    MeterRegistry registry = context.getBean(MeterRegistry.class);
    TestContexts.client(context).lock("order:1").acquire(TIMEOUT).close();
    await()
        .atMost(TIMEOUT)
        .until(() ->
            registry.get("holdfast.lock.hold").timers().stream().anyMatch(it -> it.count() > 0));
    assertThat(registry.get("holdfast.lock.held").gauges()).isNotEmpty();
    return registry.get("holdfast.lock.hold").timers().stream()
        .filter(it -> it.count() > 0)
        .map(it -> String.valueOf(it.getId().getTag("lock")))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void lockWaitObservations_areConfiguredUnlessDisabled() {
    ApplicationContextRunner observed =
        RUNNER
            .withBean(ObservationRegistry.class, ObservationRegistry::create)
            .withBean(TestContexts.LockedService.class);
    observed.run(context -> {
      assertThat(context).hasSingleBean(WaitObserver.class);
      assertThat(context.getBean(TestContexts.LockedService.class).name()).isEqualTo("guarded");
    });
    observed
        .withPropertyValues("holdfast.observations.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(WaitObserver.class));
  }

  static class ReactiveService {
    @Locked("later")
    public Mono<String> mono() {
      return Mono.just("done");
    }
  }

  @Test
  @SuppressWarnings("ReferenceEquality") // Compares identities.
  void reactiveLockWait_isAChildOfTheSubscribersObservation() {
    ObservationRegistry registry = ObservationRegistry.create();
    List<Observation.Context> stopped = new CopyOnWriteArrayList<>();
    registry
        .observationConfig()
        .observationHandler(
            new ObservationHandler<>() {
              @Override
              public boolean supportsContext(Observation.Context context) {
                return true;
              }

              @Override
              public void onStop(Observation.Context context) {
                stopped.add(context);
              }
            });
    Observation request = Observation.start("request", registry);
    RUNNER
        .withBean(ObservationRegistry.class, () -> registry)
        .withBean(ReactiveService.class)
        .run(context -> {
          Mono<String> mono = context.getBean(ReactiveService.class).mono();
          try (Lease busy = TestContexts.client(context).lock("later").acquire(TIMEOUT)) {
            mono.contextWrite(it -> it.put(OBSERVATION_KEY, request)).subscribe().dispose();
            assertThat(busy.isHeld()).isTrue();
          }
          assertThat(mono.contextWrite(it -> it.put(OBSERVATION_KEY, request)).block(TIMEOUT))
              .isEqualTo("done");
          assertThat(stopped)
              .extracting(it -> it.getLowCardinalityKeyValue("outcome").getValue())
              .containsExactly("error", "acquired");
          assertThat(stopped)
              .allMatch(it -> it.getParentObservation() == request)
              .allMatch(it -> it.getName().equals("holdfast.lock.wait"));
        });
  }

  @Test
  void endpoint_existsOnlyWhenExposed() {
    RUNNER.run(context -> assertThat(context).doesNotHaveBean(LocksEndpoint.class));
    RUNNER
        .withPropertyValues("management.endpoints.web.exposure.include=locks")
        .run(context -> assertThat(context).hasSingleBean(LocksEndpoint.class));
    RUNNER
        .withPropertyValues(
            "management.endpoints.web.exposure.include=locks",
            // Upper case is required here: only a real application's environment converts
            // lower-case enum values.
            "management.endpoint.locks.access=NONE")
        .run(context -> assertThat(context).doesNotHaveBean(LocksEndpoint.class));
    RUNNER
        .withPropertyValues("management.endpoints.web.exposure.include=locks")
        .withBean("one", LockClient.class, () -> LockClient.connect("memory:"))
        .withBean("other", LockClient.class, () -> LockClient.connect("memory:"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(LocksEndpoint.class));
    RUNNER
        .withClassLoader(new FilteredClassLoader("org.springframework.boot.actuate"))
        .run(context -> assertThat(context).hasNotFailed().hasSingleBean(LockClient.class));
  }
}
