package dev.holdfast.spring.boot;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.boot.properties.PropertyBinding;
import dev.holdfast.spring.boot.store.StoreReport;
import dev.holdfast.spring.partition.PartitionMembers;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.spring.startup.LockedBeans;
import dev.holdfast.spring.startup.LockedStartup;
import java.time.Duration;
import java.util.Objects;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/**
 * Fails startup if {@code holdfast.enabled=false} would let a {@code @Locked(fenced = true)} method
 * commit without its lock and fencing-token check.
 */
@AutoConfiguration(after = HoldfastAutoConfiguration.class)
@ConditionalOnMissingBean(LockedStartup.class)
@Import(HoldfastTemplate.class)
class HoldfastDisabledAutoConfiguration {

  /** Waits for the workers of partitions, which also run without Holdfast. */
  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static GuardedCalls holdfastGuardedCalls(Environment environment) {
    return new GuardedCalls(() ->
        Objects.requireNonNullElse(
            PropertyBinding.read(environment, "holdfast.shutdown-timeout", Duration.class),
            LockedSettings.defaults().shutdownTimeout()));
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static PartitionMembers holdfastPartitionMembers(
      ConfigurableApplicationContext context, GuardedCalls calls) {
    return new PartitionMembers(context, calls);
  }

  @Bean
  SmartInitializingSingleton holdfastDisabledCheck(ConfigurableListableBeanFactory beans) {
    return () -> {
      LockedBeans.findFenced(beans)
          .ifPresent(method -> {
            throw new HoldfastConfigurationException(
                method + " cannot be fenced: Holdfast is disabled",
                "Remove holdfast.enabled=false. To run without a store, set holdfast.url=memory:");
          });
      StoreReport.disabled();
    };
  }
}
