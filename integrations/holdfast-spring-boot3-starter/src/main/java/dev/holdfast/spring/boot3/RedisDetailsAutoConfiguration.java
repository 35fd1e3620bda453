package dev.holdfast.spring.boot3;

import dev.holdfast.spring.boot.HoldfastAutoConfiguration;
import dev.holdfast.spring.boot.HoldfastConfigurationException;
import dev.holdfast.spring.boot.RedisAddress;
import dev.holdfast.spring.boot.RedisAddress.Kind;
import dev.holdfast.spring.boot.RedisDetails;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.data.redis.RedisConnectionDetails;
import org.springframework.boot.ssl.SslBundle;
import org.springframework.context.annotation.Bean;

/** Derives the lock store from the application's Spring Data Redis connection. */
@AutoConfiguration(
    before = HoldfastAutoConfiguration.class,
    afterName = "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration")
@ConditionalOnClass(RedisConnectionDetails.class)
public class RedisDetailsAutoConfiguration {

  /** Called by Spring. */
  public RedisDetailsAutoConfiguration() {}

  @Bean
  @ConditionalOnBean(RedisConnectionDetails.class)
  @ConditionalOnMissingBean
  RedisDetails holdfastRedisDetails(RedisConnectionDetails details) {
    return () -> address(details);
  }

  static RedisAddress address(RedisConnectionDetails details) {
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
          sentinel.getSslBundle());
    }
    RedisConnectionDetails.Cluster cluster = details.getCluster();
    if (cluster != null) {
      return withoutSentinel(
          Kind.CLUSTER,
          cluster.getNodes().stream().map(it -> RedisAddress.node(it.host(), it.port())).toList(),
          0,
          details,
          cluster.getSslBundle());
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
        standalone.getSslBundle());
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
