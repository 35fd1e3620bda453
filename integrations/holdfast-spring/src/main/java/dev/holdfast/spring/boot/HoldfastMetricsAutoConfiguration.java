package dev.holdfast.spring.boot;

import dev.holdfast.LockClient;
import dev.holdfast.micrometer.LockMetrics;
import dev.holdfast.micrometer.LockObservations;
import dev.holdfast.micrometer.LockWaitConvention;
import dev.holdfast.spring.boot.store.StoreChoice;
import dev.holdfast.spring.intercept.WaitObserver;
import dev.holdfast.store.support.MemberNames;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.observation.Observation;
import io.micrometer.observation.ObservationRegistry;
import java.util.Map;
import java.util.function.Function;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.util.PatternMatchUtils;

/** Configures meters and observations if the application has a registry for them. */
@AutoConfiguration(
    after = HoldfastAutoConfiguration.class,
    afterName = {
      "org.springframework.boot.actuate.autoconfigure.metrics.CompositeMeterRegistryAutoConfiguration",
      "org.springframework.boot.actuate.autoconfigure.observation.ObservationAutoConfiguration",
      "org.springframework.boot.micrometer.metrics.autoconfigure.CompositeMeterRegistryAutoConfiguration",
      "org.springframework.boot.micrometer.observation.autoconfigure.ObservationAutoConfiguration"
    })
@ConditionalOnClass({LockMetrics.class, MeterRegistry.class})
@ConditionalOnBean(LockClient.class)
class HoldfastMetricsAutoConfiguration {

  /**
   * Meters for the only or primary client, whether auto-configured or defined by the application.
   */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean({MeterRegistry.class, HoldfastProperties.class})
  @ConditionalOnSingleCandidate(LockClient.class)
  static class Meters {

    @Bean
    @ConditionalOnMissingBean(LockMetrics.class)
    SmartInitializingSingleton holdfastLockMetrics(
        MeterRegistry registry, LockClient client, HoldfastProperties properties) {
      // String.valueOf, because a mocked client in a test returns a null store.
      return () ->
          new LockMetrics(
                  registry,
                  StoreChoice.storeLabel(String.valueOf(client.store())),
                  groups(properties.metrics()))
              .watch(client);
    }

    private static Function<String, String> groups(HoldfastProperties.Metrics metrics) {
      return switch (metrics.lockNames()) {
        case NONE -> name -> LockMetrics.NO_GROUP;
        case ALL -> name -> name;
        case GROUP ->
            name ->
                metrics.groups().entrySet().stream()
                    .filter(it -> PatternMatchUtils.simpleMatch(it.getKey(), name))
                    .map(Map.Entry::getValue)
                    .findFirst()
                    .orElse(LockMetrics.NO_GROUP);
      };
    }
  }

  @Configuration(proxyBeanMethods = false)
  @ConditionalOnBean(ObservationRegistry.class)
  @ConditionalOnProperty(prefix = "holdfast.observations", name = "enabled", matchIfMissing = true)
  static class Observed {

    @Bean
    @ConditionalOnMissingBean
    WaitObserver holdfastWaitObserver(
        ObservationRegistry registry, ObjectProvider<LockWaitConvention> conventions) {
      LockWaitConvention convention = conventions.getIfAvailable(() -> LockWaitConvention.DEFAULT);
      return (call, outcome, parent) ->
          new LockObservations(registry, StoreChoice.storeLabel(call.client().store()), convention)
              .observe(MemberNames.join(call.namesToAcquire()), outcome, (Observation) parent);
    }
  }
}
