package dev.holdfast.spring.test;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConnectionDetails;
import java.util.UUID;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.context.annotation.Bean;

/**
 * Gives each test application context its own in-memory store instead of the configured store. A
 * {@link HoldfastConnectionDetails} or {@code LockClient} bean takes precedence. Set {@code
 * holdfast.test.memory=false} to disable this configuration.
 *
 * <p>For a second client of the same store, connect to the {@code url()} of the {@link
 * HoldfastConnectionDetails} bean.
 */
@AutoConfiguration(before = HoldfastAutoConfiguration.class)
class MemoryLocksAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  @ConditionalOnProperty(prefix = "holdfast.test", name = "memory", matchIfMissing = true)
  HoldfastConnectionDetails holdfastMemoryDetails() {
    String url = "memory://test-" + UUID.randomUUID();
    return () -> url;
  }
}
