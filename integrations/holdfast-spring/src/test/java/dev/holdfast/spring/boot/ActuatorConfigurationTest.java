package dev.holdfast.spring.boot;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.micrometer.LockMetrics;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.intercept.LockTaker;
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
import org.junit.jupiter.api.Test;
import org.springframework.boot.test.context.FilteredClassLoader;
import org.springframework.boot.test.context.assertj.AssertableApplicationContext;
import org.springframework.boot.test.context.runner.ApplicationContextRunner;
import org.springframework.core.env.MapPropertySource;
import reactor.core.publisher.Mono;

/** What is there with Actuator and Micrometer, and only with them. */
class ActuatorConfigurationTest {

  private static final Duration LONG = Duration.ofSeconds(20);
  private static final String KEY = ObservationThreadLocalAccessor.KEY;
  private static final String METERS = "holdfastLockMetrics";
  private static final ApplicationContextRunner RUNNER = TestContexts.runner();

  @Test
  void listenersAndCustomizers_reachTheClient() {
    CompletableFuture<String> released = new CompletableFuture<>();
    LockListener listener =
        new LockListener() {
          @Override
          public void onRelease(LockKind kind, String name, Duration held, boolean handedOn) {
            released.complete(name);
          }
        };
    RUNNER
        .withBean(LockListener.class, () -> listener)
        .withBean(LockClientCustomizer.class, () -> builder -> builder.clientName("customized"))
        .run(
            context -> {
              assertThat(TestContexts.client(context).name()).isEqualTo("customized");
              TestContexts.client(context).lock("x").acquire(LONG).close();
              assertThat(released).succeedsWithin(LONG).isEqualTo("x");
            });
  }

  @Test
  void meters_areThereWithARegistry_andGroupedAsSaid() {
    RUNNER.run(context -> assertThat(context).doesNotHaveBean(METERS));
    RUNNER
        .withClassLoader(new FilteredClassLoader(LockMetrics.class))
        .run(context -> assertThat(context).hasNotFailed().hasSingleBean(LockClient.class));
    ApplicationContextRunner metered =
        RUNNER.withBean(MeterRegistry.class, SimpleMeterRegistry::new);
    metered.run(context -> assertThat(tagAfterUse(context)).isEqualTo("none"));
    metered
        .withPropertyValues("holdfast.metrics.lock-names=all")
        .run(context -> assertThat(tagAfterUse(context)).isEqualTo("order:1"));
    metered
        .withPropertyValues("holdfast.metrics.lock-names=group")
        // Not as a text, which would be cut at the colon of the pattern.
        .withInitializer(
            context ->
                context
                    .getEnvironment()
                    .getPropertySources()
                    .addFirst(
                        new MapPropertySource(
                            "groups", Map.of("holdfast.metrics.groups[order:*]", "orders"))))
        .run(context -> assertThat(tagAfterUse(context)).isEqualTo("orders"));
  }

  @Test
  void ownClient_hasMeters_unlessTheyAreOwnToo() {
    ApplicationContextRunner metered =
        RUNNER
            .withBean(MeterRegistry.class, SimpleMeterRegistry::new)
            .withBean("own", LockClient.class, () -> LockClient.connect("memory:"));
    metered.run(context -> assertThat(tagAfterUse(context)).isEqualTo("none"));
    metered
        .withBean(LockMetrics.class, () -> new LockMetrics(new SimpleMeterRegistry(), "own"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(METERS));
    metered
        .withBean("other", LockClient.class, () -> LockClient.connect("memory:"))
        .run(context -> assertThat(context).hasNotFailed().doesNotHaveBean(METERS));
  }

  @Test
  void mockOfAClient_stopsNoStart() {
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
        .run(context -> assertThat(context).hasNotFailed().hasBean(METERS));
  }

  private static String tagAfterUse(AssertableApplicationContext context) throws Exception {
    MeterRegistry registry = context.getBean(MeterRegistry.class);
    TestContexts.client(context).lock("order:1").acquire(LONG).close();
    await()
        .atMost(LONG)
        .until(
            () ->
                registry.get("holdfast.lock.hold").timers().stream()
                    .anyMatch(it -> it.count() > 0));
    assertThat(registry.get("holdfast.lock.held").gauges()).isNotEmpty();
    return registry.get("holdfast.lock.hold").timers().stream()
        .filter(it -> it.count() > 0)
        .map(it -> String.valueOf(it.getId().getTag("lock")))
        .findFirst()
        .orElseThrow();
  }

  @Test
  void waits_areObserved_unlessSwitchedOff() {
    ApplicationContextRunner observed =
        RUNNER
            .withBean(ObservationRegistry.class, ObservationRegistry::create)
            .withBean(TestContexts.Guarded.class);
    observed.run(
        context -> {
          assertThat(context).hasSingleBean(LockTaker.class);
          assertThat(context.getBean(TestContexts.Guarded.class).name()).isEqualTo("guarded");
        });
    observed
        .withPropertyValues("holdfast.observations.enabled=false")
        .run(context -> assertThat(context).doesNotHaveBean(LockTaker.class));
  }

  static class Later {
    @Locked("later")
    public Mono<String> mono() {
      return Mono.just("done");
    }
  }

  @Test
  void waitsOfPublishers_belongToTheObservationOfTheirSubscriber() {
    ObservationRegistry registry = ObservationRegistry.create();
    List<Observation.Context> ended = new CopyOnWriteArrayList<>();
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
                ended.add(context);
              }
            });
    Observation request = Observation.start("request", registry);
    RUNNER
        .withBean(ObservationRegistry.class, () -> registry)
        .withBean(Later.class)
        .run(
            context -> {
              Mono<String> later = context.getBean(Later.class).mono();
              try (Lease busy = TestContexts.client(context).lock("later").acquire(LONG)) {
                later.contextWrite(it -> it.put(KEY, request)).subscribe().dispose();
                assertThat(busy.isHeld()).isTrue();
              }
              assertThat(later.contextWrite(it -> it.put(KEY, request)).block(LONG))
                  .isEqualTo("done");
              assertThat(ended)
                  .extracting(it -> it.getLowCardinalityKeyValue("outcome").getValue())
                  .containsExactly("error", "acquired");
              assertThat(ended)
                  .allMatch(it -> it.getParentObservation() == request)
                  .allMatch(it -> it.getName().equals("holdfast.lock.wait"));
            });
  }

  @Test
  void endpoint_isThereWhenExposed() {
    RUNNER.run(context -> assertThat(context).doesNotHaveBean(LocksEndpoint.class));
    RUNNER
        .withPropertyValues("management.endpoints.web.exposure.include=locks")
        .run(context -> assertThat(context).hasSingleBean(LocksEndpoint.class));
    RUNNER
        .withPropertyValues(
            "management.endpoints.web.exposure.include=locks",
            // Only the environment of a real application also takes small letters.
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
