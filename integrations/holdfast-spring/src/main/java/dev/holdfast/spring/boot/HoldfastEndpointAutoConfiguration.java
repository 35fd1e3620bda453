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
import org.springframework.context.annotation.Configuration;

/** Configures the {@code locks} endpoint if Actuator is present. */
@AutoConfiguration(after = HoldfastAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnSingleCandidate(LockClient.class)
class HoldfastEndpointAutoConfiguration {

  /**
   * Spring reads this class only if Actuator is present. It loads all conditions of a class before
   * it evaluates any, and Spring 7.0.1 also loads the enums in the annotations of its methods.
   */
  @Configuration(proxyBeanMethods = false)
  static class Endpoints {

    @Bean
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
}
