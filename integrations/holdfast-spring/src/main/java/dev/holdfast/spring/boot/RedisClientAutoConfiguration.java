package dev.holdfast.spring.boot;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.reflect.Constructor;
import java.lang.reflect.Field;
import java.lang.reflect.Method;
import java.lang.reflect.Type;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionEvaluationReport;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.ImportBeanDefinitionRegistrar;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.type.AnnotationMetadata;
import org.springframework.util.ClassUtils;

/**
 * Keeps a Jedis application on Jedis. Holdfast's starters add Lettuce to the class path, and Spring
 * Boot would otherwise prefer it. The starters register this class, and it also applies with {@code
 * holdfast.enabled=false}.
 *
 * <p>The class path does not show whether the application itself depends on Lettuce. So Jedis is
 * chosen unless something points to Lettuce, and the choice is always logged.
 */
@AutoConfiguration(
    beforeName = {RedisClientAutoConfiguration.BOOT_3, RedisClientAutoConfiguration.BOOT_4},
    afterName = {
      "org.redisson.spring.starter.RedissonAutoConfigurationV2",
      "org.redisson.spring.starter.RedissonAutoConfigurationV4"
    })
@ConditionalOnClass(
    name = {
      "io.lettuce.core.RedisClient",
      "redis.clients.jedis.Jedis",
      "org.apache.commons.pool2.impl.GenericObjectPool",
      "org.springframework.data.redis.connection.RedisConnectionFactory"
    })
@ConditionalOnMissingBean(type = "org.springframework.data.redis.connection.RedisConnectionFactory")
@Import(RedisClientAutoConfiguration.Choice.class)
class RedisClientAutoConfiguration {

  static final String BOOT_3 =
      "org.springframework.boot.autoconfigure.data.redis.RedisAutoConfiguration";
  static final String BOOT_4 =
      "org.springframework.boot.data.redis.autoconfigure.DataRedisAutoConfiguration";

  private static final String CLIENT_TYPE = "spring.data.redis.client-type";

  /** Matches types that need Lettuce: its own, and the reactive ones, which Jedis lacks. */
  private static final Pattern LETTUCE_TYPE =
      Pattern.compile(
          "io\\.lettuce\\.|org\\.springframework\\.[\\w.]*\\.(Lettuce|Reactive\\w*Redis)");

  /**
   * Chooses the Redis client. This is a registrar because of when registrars run: the application's
   * beans are already registered and can be inspected, and Spring Boot has not yet made its final
   * check of the client type property.
   */
  static final class Choice implements ImportBeanDefinitionRegistrar {

    private final ConfigurableEnvironment environment;
    private final ConfigurableListableBeanFactory beans;

    Choice(Environment environment, BeanFactory beans) {
      this.environment = (ConfigurableEnvironment) environment;
      this.beans = (ConfigurableListableBeanFactory) beans;
    }

    @Override
    public void registerBeanDefinitions(
        AnnotationMetadata metadata, BeanDefinitionRegistry registry) {
      if (environment.containsProperty(CLIENT_TYPE) || !bootCreatesTheFactory()) {
        return;
      }
      Optional<String> lettuce = reasonToUseLettuce();
      if (lettuce.isEmpty()) {
        environment
            .getPropertySources()
            .addLast(new MapPropertySource("holdfastRedisClient", Map.of(CLIENT_TYPE, "jedis")));
      }
      Reporter.LOG_ONLY.report(
          Warning.REDIS_CLIENT_GUESSED,
          CLIENT_TYPE,
          lettuce
              .map(reason -> "Lettuce, because " + reason)
              .orElse("Jedis, because nothing in the application refers to Lettuce"));
    }

    private boolean bootCreatesTheFactory() {
      List<String> excluded = ConditionEvaluationReport.get(beans).getExclusions();
      return Stream.of(BOOT_3, BOOT_4)
          .anyMatch(
              it -> ClassUtils.isPresent(it, beans.getBeanClassLoader()) && !excluded.contains(it));
    }

    private Optional<String> reasonToUseLettuce() {
      for (String name : beans.getBeanDefinitionNames()) {
        if (refersToLettuce(name)) {
          return Optional.of("the bean '" + name + "' needs it");
        }
      }
      if (hasProperties("masterreplica")) {
        return Optional.of("spring.data.redis.masterreplica needs it");
      }
      if (hasProperties("jedis")) {
        return Optional.empty();
      }
      if (hasProperties("lettuce")) {
        return Optional.of("spring.data.redis.lettuce is configured");
      }
      // Detect a reactive application by the simple name of its environment class, because the
      // class is in different packages in Spring Boot 3 and 4.
      return environment.getClass().getSimpleName().contains("Reactive")
          ? Optional.of("the application is reactive")
          : Optional.empty();
    }

    private boolean hasProperties(String group) {
      return Binder.get(environment)
          .bind("spring.data.redis." + group, Bindable.mapOf(String.class, Object.class))
          .isBound();
    }

    private boolean refersToLettuce(String bean) {
      try {
        return signatures(beans.getType(bean, false)).anyMatch(LETTUCE_TYPE.asPredicate());
      } catch (RuntimeException | LinkageError unreadable) {
        // If the bean cannot be loaded, Spring reports that itself.
        return false;
      }
    }

    /**
     * Returns the signatures of a bean class and its superclasses. Skips Spring's own classes,
     * which refer to Lettuce even if the application does not use it.
     */
    private static Stream<String> signatures(@Nullable Class<?> type) {
      if (type == null || type.getName().matches("(java|org\\.springframework)\\..*")) {
        return Stream.empty();
      }
      return Stream.of(
              Arrays.stream(type.getGenericInterfaces()).map(Type::getTypeName),
              Arrays.stream(type.getDeclaredFields()).map(Field::toGenericString),
              Arrays.stream(type.getDeclaredConstructors()).map(Constructor::toGenericString),
              Arrays.stream(type.getDeclaredMethods()).map(Method::toGenericString),
              signatures(type.getSuperclass()))
          .flatMap(it -> it);
    }
  }
}
