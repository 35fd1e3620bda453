package dev.holdfast.spring.boot;

import dev.holdfast.LockClient;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.EndpointExposure;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;

/** Configures the {@code locks} endpoint if Actuator is present. */
@AutoConfiguration(after = HoldfastAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnSingleCandidate(LockClient.class)
public class HoldfastEndpointAutoConfiguration {

  /** Called by Spring. */
  public HoldfastEndpointAutoConfiguration() {}

  @Bean
  // This condition is on the method because Spring loads all class-level conditions before it
  // evaluates any, which would fail without Actuator.
  @ConditionalOnAvailableEndpoint(endpoint = LocksEndpoint.class)
  @ConditionalOnMissingBean
  LocksEndpoint holdfastLocksEndpoint(LockClient client) {
    return new LocksEndpoint(client);
  }

  @Bean
  @ConditionalOnBean(LocksEndpoint.class)
  @ConditionalOnAvailableEndpoint(exposure = EndpointExposure.WEB)
  @ConditionalOnMissingBean
  LocksEndpointWebExtension holdfastLocksEndpointWebExtension(LocksEndpoint endpoint) {
    return new LocksEndpointWebExtension(endpoint);
  }
}
