package dev.holdfast.spring.boot3;

import dev.holdfast.LockClient;
import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastEndpointAutoConfiguration;
import dev.holdfast.spring.boot.LocksEndpoint;
import dev.holdfast.spring.boot.LocksEndpointWebExtension;
import java.util.Map;
import org.springframework.boot.actuate.autoconfigure.endpoint.condition.ConditionalOnAvailableEndpoint;
import org.springframework.boot.actuate.autoconfigure.endpoint.expose.EndpointExposure;
import org.springframework.boot.actuate.endpoint.web.WebEndpointResponse;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnSingleCandidate;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Condition;
import org.springframework.context.annotation.ConditionContext;
import org.springframework.context.annotation.Conditional;
import org.springframework.core.type.AnnotatedTypeMetadata;

/**
 * Keeps the {@code locks} endpoint read-only by default before Spring Boot 3.4. Those versions have
 * no access levels, and would let everyone who can read the endpoint revoke leases.
 *
 * <p>The subclasses hide the {@code release} operation by overriding it without its annotation.
 */
@AutoConfiguration(
    after = HoldfastAutoConfiguration.class,
    before = HoldfastEndpointAutoConfiguration.class)
@ConditionalOnClass(ConditionalOnAvailableEndpoint.class)
@ConditionalOnMissingClass("org.springframework.boot.actuate.endpoint.Access")
@ConditionalOnSingleCandidate(LockClient.class)
@Conditional(ReadOnlyEndpointAutoConfiguration.Restricted.class)
public class ReadOnlyEndpointAutoConfiguration {

  /** Called by Spring. */
  public ReadOnlyEndpointAutoConfiguration() {}

  @Bean
  @ConditionalOnAvailableEndpoint(endpoint = LocksEndpoint.class)
  @ConditionalOnMissingBean(LocksEndpoint.class)
  ReadOnlyEndpoint holdfastReadOnlyLocksEndpoint(LockClient client) {
    return new ReadOnlyEndpoint(client);
  }

  @Bean
  @ConditionalOnBean(LocksEndpoint.class)
  @ConditionalOnAvailableEndpoint(exposure = EndpointExposure.WEB)
  @ConditionalOnMissingBean(LocksEndpointWebExtension.class)
  ReadOnlyWebExtension holdfastReadOnlyLocksWebExtension(LocksEndpoint endpoint) {
    return new ReadOnlyWebExtension(endpoint);
  }

  static final class Restricted implements Condition {
    @Override
    public boolean matches(ConditionContext context, AnnotatedTypeMetadata metadata) {
      return !context
          .getEnvironment()
          .getProperty("management.endpoint.locks.access", "")
          .strip()
          .equalsIgnoreCase("unrestricted");
    }
  }

  static class ReadOnlyEndpoint extends LocksEndpoint {
    ReadOnlyEndpoint(LockClient client) {
      super(client);
    }

    @Override
    public Map<String, Object> release(String name, String token) {
      throw readOnly();
    }
  }

  static class ReadOnlyWebExtension extends LocksEndpointWebExtension {
    ReadOnlyWebExtension(LocksEndpoint endpoint) {
      super(endpoint);
    }

    @Override
    public WebEndpointResponse<Map<String, Object>> release(String name, String token) {
      throw readOnly();
    }
  }

  private static UnsupportedOperationException readOnly() {
    return new UnsupportedOperationException(
        "Revoking a lease needs management.endpoint.locks.access=unrestricted");
  }
}
