package dev.holdfast.spring.boot;

import dev.holdfast.CredentialsSupplier;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockClientBuilder;
import dev.holdfast.LockListener;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.Locked.Release;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.spring.boot.properties.PropertyBinding;
import dev.holdfast.spring.boot.properties.SuspectValues;
import dev.holdfast.spring.boot.properties.UnknownProperties;
import dev.holdfast.spring.boot.redisson.RedissonCheck;
import dev.holdfast.spring.boot.sql.SqlStore;
import dev.holdfast.spring.boot.store.ConnectFailures;
import dev.holdfast.spring.boot.store.OverriddenOptions;
import dev.holdfast.spring.boot.store.ReloadingTls;
import dev.holdfast.spring.boot.store.StoreChoice;
import dev.holdfast.spring.boot.store.StoreChoice.Store;
import dev.holdfast.spring.boot.store.StoreOrigin;
import dev.holdfast.spring.boot.store.StoreReport;
import dev.holdfast.spring.fence.StoreMove;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.BeanFactoryPostProcessor;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.autoconfigure.condition.ConditionalOnProperty;
import org.springframework.boot.context.properties.ConfigurationPropertiesBindHandlerAdvisor;
import org.springframework.boot.context.properties.EnableConfigurationProperties;
import org.springframework.boot.sql.init.dependency.DependsOnDatabaseInitialization;
import org.springframework.boot.ssl.SslBundles;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Lazy;
import org.springframework.context.annotation.Role;
import org.springframework.core.env.Environment;

/** Configures a lock client and support for {@code @Locked} methods. */
@AutoConfiguration
@ConditionalOnProperty(prefix = "holdfast", name = "enabled", matchIfMissing = true)
@EnableConfigurationProperties(HoldfastProperties.class)
@EnableLocked
@Import(RedissonCheck.class)
public class HoldfastAutoConfiguration {

  private static final int MAX_NAME_LENGTH = 128;

  /** Called by Spring. */
  public HoldfastAutoConfiguration() {}

  @Bean
  @ConditionalOnMissingBean
  FencingSettings holdfastFencingSettings(HoldfastProperties properties) {
    InitializeSchema mode = properties.jdbc().initializeSchema();
    return new FencingSettings(mode == null ? InitializeSchema.EMBEDDED : mode);
  }

  @Bean
  @ConditionalOnMissingBean
  FencingTimeouts holdfastFencingTimeouts(HoldfastProperties properties) {
    try {
      return new FencingTimeouts(
          properties.fencing().maxWait(), properties.fencing().idleTimeout());
    } catch (IllegalArgumentException invalid) {
      throw new HoldfastConfigurationException(
          "Invalid holdfast.fencing.max-wait or holdfast.fencing.idle-timeout: "
              + invalid.getMessage(),
          "Give it a duration such as 5s.");
    }
  }

  @Bean
  @ConditionalOnMissingBean
  LockedSettings holdfastLockedSettings(HoldfastProperties properties) {
    return new LockedSettings(
        properties.keyPrefix(),
        requireNonNegative("default-wait", properties.defaultWait()),
        properties.spring().order(),
        properties.spring().warnOnUnproxied(),
        requireNonNegative("shutdown-timeout", properties.shutdownTimeout()));
  }

  @Bean
  @ConditionalOnMissingBean
  ReleaseSettings holdfastReleaseSettings(HoldfastProperties properties) {
    return new ReleaseSettings(
        switch (properties.defaultRelease()) {
          case null -> Release.DEFAULT;
          case AFTER_METHOD -> Release.AFTER_METHOD;
          case AFTER_TRANSACTION -> Release.AFTER_TRANSACTION;
        },
        requireNonNegative("cancellation-timeout", properties.cancellationTimeout()));
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ConfigurationPropertiesBindHandlerAdvisor holdfastPropertyBinding() {
    return parent -> new PropertyBinding("holdfast", parent);
  }

  /**
   * Checks the properties before any bean is created, so that a mistake is reported even if it then
   * makes a bean fail.
   */
  @Bean
  static BeanFactoryPostProcessor holdfastPropertyChecks(Environment environment) {
    return beans -> {
      UnknownProperties.report(environment);
      SuspectValues.report(environment);
    };
  }

  private static Duration requireNonNegative(String name, Duration value) {
    if (value.isNegative()) {
      throw new HoldfastConfigurationException(
          "holdfast." + name + " is negative: " + DurationText.of(value),
          "Give it a duration such as 5s, or 0.");
    }
    return value;
  }

  /** Configures the store and the client, unless the application defines its own client. */
  @Configuration(proxyBeanMethods = false)
  @ConditionalOnMissingBean(LockClient.class)
  @Import(StoreChoice.class)
  static class Client {

    @Bean
    StoreMove holdfastStoreMove(StoreChoice choice) {
      Store previous = choice.previous();
      return new StoreMove(previous == null ? null : previous.address().withoutSecrets());
    }

    @Bean
    @Lazy
    @DependsOnDatabaseInitialization
    SqlStore.Migrations holdfastMigrations() {
      return new SqlStore.Migrations();
    }

    @Bean(name = StoreChoice.CLIENT_BEAN, destroyMethod = "close")
    LockClient holdfastLockClient(
        HoldfastProperties properties,
        StoreChoice choice,
        @HoldfastDataSource ObjectProvider<DataSource> markedSources,
        ObjectProvider<CredentialsSupplier> credentials,
        ObjectProvider<SslBundles> bundles,
        ObjectProvider<LockListener> listeners,
        ObjectProvider<LockClientCustomizer> customizers,
        ConfigurableListableBeanFactory beans,
        Environment environment) {
      Duration longestTtl = properties.redis().longestTtl();
      Store chosen = choice.get();
      Store store =
          longestTtl == null
              ? chosen
              : chosen.withLongestTtl(requireNonNegative("redis.longest-ttl", longestTtl));
      new OverriddenOptions(chosen).report(properties);
      Store previous = choice.previous();
      choice.checkDatabase(store, beans);
      if (choice.defaultsToLocalhost(store)) {
        Reporter.LOG_ONLY.report(Warning.STORE_ON_LOCALHOST, store.address());
      }
      String name = name(properties, environment);
      UnaryOperator<LockClientBuilder> settings =
          builder -> {
            apply(properties, builder.clientName(name));
            if (previous != null) {
              builder.previousStore(previous.url());
            }
            if (store.ssl() != null) {
              ReloadingTls.apply(store.ssl(), bundles.getIfAvailable(), builder);
            }
            credentials.ifAvailable(builder::credentials);
            listeners.orderedStream().forEach(builder::listener);
            customizers.orderedStream().forEach(it -> it.customize(builder));
            return builder;
          };
      StoreOrigin origin = choice.origin(store);
      ConnectFailures failures = new ConnectFailures(store, origin, previous, environment);
      try {
        Store withLayout = store.withLayout(properties.redis().layout());
        LockClient client;
        if (store.isSql()) {
          SqlStore sql = new SqlStore(properties.jdbc(), markedSources, beans);
          client = sql.connect(store, name, properties.failFast(), settings);
        } else {
          String url =
              choice.withLocal(withLayout, beans).withEviction(properties.redis().eviction()).url();
          Function<Boolean, LockClient> connect =
              lazy -> settings.apply(LockClient.builder(url).lazyConnect(lazy)).connect();
          client =
              previous == null
                  ? connect.apply(!properties.failFast())
                  : connectForMove(connect, properties.failFast());
        }
        StoreReport.connected(client, withLayout, origin, properties);
        if (previous != null) {
          StoreReport.moving(previous);
        }
        return client;
      } catch (IllegalArgumentException invalid) {
        throw failures.invalid(invalid);
      } catch (HoldfastException | HoldfastConfigurationException failure) {
        throw failures.withOrigin(failure);
      }
    }

    /** A refusal must stop the deployment, or it would replace the instances that work. */
    private static LockClient connectForMove(
        Function<Boolean, LockClient> connect, boolean failFast) {
      return ConnectFailures.connectEagerly(
          connect,
          failFast,
          "Locks fail until both stores are available",
          refusal ->
              new HoldfastConfigurationException(
                  "Holdfast cannot move its locks. " + refusal.getMessage(),
                  "Correct the new store, or holdfast.previous-url."));
    }

    /** Where a property is unset, the option in the store's address applies. */
    private static void apply(HoldfastProperties properties, LockClientBuilder builder) {
      builder
          .defaultWait(requireNonNegative("default-wait", properties.defaultWait()))
          .leakThreshold(requireNonNegative("leak-threshold", properties.leakThreshold()))
          // No JVM shutdown hook: ClientShutdown closes the client instead, after the web server
          // has finished its last requests.
          .shutdownHook(false)
          .shutdownGrace(requireNonNegative("shutdown-timeout", properties.shutdownTimeout()));
      Optional.ofNullable(properties.session().ttl()).ifPresent(builder::sessionTtl);
      Optional.ofNullable(properties.maxBacklog()).ifPresent(builder::maxBacklog);
      HoldfastProperties.Redis redis = properties.redis();
      if (redis.minReplicas() != 0) {
        builder.minReplicas(redis.minReplicas(), redis.minReplicasTimeout());
      }
      if (properties.release() != null) {
        builder.asyncRelease(properties.release() == HoldfastProperties.ReleaseMode.ASYNC);
      }
      Duration lockCache = properties.lockCache();
      if (lockCache != null) {
        builder.lockCache(requireNonNegative("lock-cache", lockCache));
      }
    }

    private static String name(HoldfastProperties properties, Environment environment) {
      String name = properties.clientName();
      if (name == null) {
        name = PropertyBinding.read(environment, "spring.application.name", String.class);
      }
      if (name == null) {
        return "holdfast";
      }
      return name.length() > MAX_NAME_LENGTH ? name.substring(0, MAX_NAME_LENGTH) : name;
    }
  }
}
