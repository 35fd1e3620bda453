package dev.holdfast.spring.boot4;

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
import org.springframework.boot.data.redis.autoconfigure.DataRedisConnectionDetails;
import org.springframework.boot.data.redis.autoconfigure.DataRedisProperties;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.context.annotation.Bean;

/** Derives the lock store from the application's Spring Data Redis connection. */
@AutoConfiguration(
    before = HoldfastAutoConfiguration.class,
    afterName = "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration")
@ConditionalOnClass(DataRedisConnectionDetails.class)
public class RedisDetailsAutoConfiguration {

  /** Called by Spring. */
  public RedisDetailsAutoConfiguration() {}

  @Bean
  @ConditionalOnBean(DataRedisConnectionDetails.class)
  @ConditionalOnMissingBean
  RedisDetails holdfastRedisDetails(
      DataRedisConnectionDetails details, ObjectProvider<DataRedisProperties> properties) {
    return () ->
        address(details, ssl(details, properties.getIfAvailable(DataRedisProperties::new)));
  }

  /** Returns the SSL bundle of Spring Boot's own Redis connections; null for plaintext. */
  private static @Nullable SslBundle ssl(
      DataRedisConnectionDetails details, DataRedisProperties properties) {
    SslBundle bundle = details.getSslBundle();
    // The connection details have no bundle if TLS is enabled only by a rediss: URL.
    return bundle == null && String.valueOf(properties.getUrl()).startsWith("rediss:")
        ? SslBundle.systemDefault()
        : bundle;
  }

  private static RedisAddress address(DataRedisConnectionDetails details, @Nullable SslBundle ssl) {
    DataRedisConnectionDetails.Sentinel sentinel = details.getSentinel();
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
    DataRedisConnectionDetails.Cluster cluster = details.getCluster();
    if (cluster != null) {
      return withoutSentinel(
          Kind.CLUSTER,
          cluster.getNodes().stream().map(it -> RedisAddress.node(it.host(), it.port())).toList(),
          0,
          details,
          ssl);
    }
    if (details.getMasterReplica() != null) {
      throw new HoldfastConfigurationException(
          "The application's Redis is a static list of a primary and its replicas, so"
              + " Holdfast cannot find the primary after a failover.",
          "Set the property holdfast.url to the sentinels, or to the primary.");
    }
    DataRedisConnectionDetails.Standalone standalone = details.getStandalone();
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
      DataRedisConnectionDetails details,
      @Nullable SslBundle ssl) {
    return new RedisAddress(
        kind, nodes, "", database, details.getUsername(), details.getPassword(), null, null, ssl);
  }
}
