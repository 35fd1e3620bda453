package dev.holdfast.spring.boot;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.boot.store.StoreReport;
import dev.holdfast.spring.startup.LockedBeans;
import dev.holdfast.spring.startup.LockedStartup;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;

/**
 * Fails startup if {@code holdfast.enabled=false} would let a {@code @Locked(fenced = true)} method
 * commit without its lock and fencing-token check.
 */
@AutoConfiguration(after = HoldfastAutoConfiguration.class)
@ConditionalOnMissingBean(LockedStartup.class)
@Import(HoldfastTemplate.class)
public class HoldfastDisabledAutoConfiguration {

  /** Called by Spring. */
  public HoldfastDisabledAutoConfiguration() {}

  @Bean
  SmartInitializingSingleton holdfastDisabledCheck(ConfigurableListableBeanFactory beans) {
    return () -> {
      LockedBeans.findFenced(beans)
          .ifPresent(
              method -> {
                throw new HoldfastConfigurationException(
                    method + " cannot be fenced: Holdfast is disabled",
                    "Remove holdfast.enabled=false. To run without a store, set holdfast.url=memory:");
              });
      StoreReport.disabled();
    };
  }
}
