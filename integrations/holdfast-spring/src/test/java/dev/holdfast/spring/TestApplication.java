package dev.holdfast.spring;

import dev.holdfast.LockClient;
import java.util.Map;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/** An application without Spring Boot, whose locks are kept in memory. */
@Configuration(proxyBeanMethods = false)
@EnableLocked
public class TestApplication {

  @Bean(destroyMethod = "close")
  LockClient lockClient(Environment environment) {
    return LockClient.connect(environment.getRequiredProperty("store"));
  }

  /**
   * Starts an application context.
   *
   * @param store the address of its store
   * @param beans additional bean classes
   */
  public static AnnotationConfigApplicationContext start(String store, Class<?>... beans) {
    return start(store, Map.of(), beans);
  }

  /** Also sets properties, such as those of strict mode. */
  public static AnnotationConfigApplicationContext start(
      String store, Map<String, Object> properties, Class<?>... beans) {
    AnnotationConfigApplicationContext context = new AnnotationConfigApplicationContext();
    var sources = context.getEnvironment().getPropertySources();
    sources.addFirst(new MapPropertySource("test", Map.of("store", store, "region", "eu")));
    sources.addFirst(new MapPropertySource("properties", properties));
    context.register(TestApplication.class);
    context.register(beans);
    context.refresh();
    return context;
  }
}
