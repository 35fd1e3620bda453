package dev.holdfast.spring.boot3;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.store.RedisAddress;
import dev.holdfast.spring.boot.store.RedisAddress.Kind;
import dev.holdfast.spring.boot.store.RedisDetails;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails;
import org.springframework.boot.autoconfigure.data.redis.RedisProperties;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.boot.ssl.SslStoreBundle;
import org.springframework.context.annotation.Bean;
import org.springframework.util.ClassUtils;

/** Derives the lock store from the application's Spring Data Redis connection. */
@AutoConfiguration(
    before = HoldfastAutoConfiguration.class,
    afterName = "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration")
@ConditionalOnClass(RedisConnectionDetails.class)
public class RedisDetailsAutoConfiguration {

  /** True from Spring Boot 3.5. */
  private static final boolean DETAILS_HAVE_SSL =
      ClassUtils.hasMethod(RedisConnectionDetails.Standalone.class, "getSslBundle");

  private static final SslBundle JVM_DEFAULTS = SslBundle.of(SslStoreBundle.NONE);

  /** Called by Spring. */
  public RedisDetailsAutoConfiguration() {}

  @Bean
  @ConditionalOnBean(RedisConnectionDetails.class)
  @ConditionalOnMissingBean
  RedisDetails holdfastRedisDetails(
      RedisConnectionDetails details,
      ObjectProvider<RedisProperties> properties,
      ObjectProvider<SslBundles> bundles) {
    return () ->
        address(details, ssl(details, properties.getIfAvailable(RedisProperties::new), bundles));
  }

  /** Returns the SSL bundle of Spring Boot's own Redis connections; null for plaintext. */
  private static @Nullable SslBundle ssl(
      RedisConnectionDetails details,
      RedisProperties properties,
      ObjectProvider<SslBundles> bundles) {
    SslBundle bundle = null;
    if (DETAILS_HAVE_SSL) {
      bundle = bundleOf(details);
    } else if (properties.getSsl().isEnabled()) {
      String name = properties.getSsl().getBundle();
      bundle = name == null || name.isEmpty() ? JVM_DEFAULTS : bundles.getObject().getBundle(name);
    }
    // The connection details have no bundle if TLS is enabled only by a rediss: URL.
    return bundle == null && String.valueOf(properties.getUrl()).startsWith("rediss:")
        ? JVM_DEFAULTS
        : bundle;
  }

  private static @Nullable SslBundle bundleOf(RedisConnectionDetails details) {
    if (details.getSentinel() != null) {
      return details.getSentinel().getSslBundle();
    }
    if (details.getCluster() != null) {
      return details.getCluster().getSslBundle();
    }
    return details.getStandalone() == null ? null : details.getStandalone().getSslBundle();
  }

  private static RedisAddress address(RedisConnectionDetails details, @Nullable SslBundle ssl) {
    RedisConnectionDetails.Sentinel sentinel = details.getSentinel();
    if (sentinel != null) {
      return new RedisAddress(
          Kind.SENTINEL,
          sentinel.getNodes().stream().map(it -> RedisAddress.node(it.host(), it.port())).toList(),
          sentinel.getMaster(),
          sentinel.getDatabase(),
          details.getUsername(),
          details.getPassword(),
          sentinel.getUsername(),
          sentinel.getPassword(),
          ssl);
    }
    RedisConnectionDetails.Cluster cluster = details.getCluster();
    if (cluster != null) {
      return withoutSentinel(
          Kind.CLUSTER,
          cluster.getNodes().stream().map(it -> RedisAddress.node(it.host(), it.port())).toList(),
          0,
          details,
          ssl);
    }
    RedisConnectionDetails.Standalone standalone = details.getStandalone();
    if (standalone == null) {
      throw new HoldfastConfigurationException(
          "The application's Redis is not configured as standalone, Sentinel or Cluster.",
          "Set the property holdfast.url.");
    }
    return withoutSentinel(
        Kind.STANDALONE,
        List.of(RedisAddress.node(standalone.getHost(), standalone.getPort())),
        standalone.getDatabase(),
        details,
        ssl);
  }

  private static RedisAddress withoutSentinel(
      Kind kind,
      List<String> nodes,
      int database,
      RedisConnectionDetails details,
      @Nullable SslBundle ssl) {
    return new RedisAddress(
        kind, nodes, "", database, details.getUsername(), details.getPassword(), null, null, ssl);
  }
}
