package dev.holdfast.verification.recipes;

import dev.holdfast.testing.server.DatabaseServer;
import java.nio.file.Path;
import java.util.concurrent.atomic.AtomicReference;
import org.hibernate.resource.jdbc.spi.StatementInspector;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.context.ConfigurableApplicationContext;

/** An application with the services of this package, and with its own lock client and pool. */
final class Instance implements AutoCloseable {

  @SpringBootApplication
  static class Application {}

  private final AtomicReference<Runnable> beforeUpdate = new AtomicReference<>(() -> {});
  private final ConfigurableApplicationContext context;

  Instance(Path settings, DatabaseServer database) {
    StatementInspector inspector =
        sql -> {
          if (sql.startsWith("update")) {
            beforeUpdate.getAndSet(() -> {}).run();
          }
          return sql;
        };
    HibernatePropertiesCustomizer inspection =
        properties -> properties.put("hibernate.session_factory.statement_inspector", inspector);
    context =
        new SpringApplicationBuilder(Application.class)
            .web(WebApplicationType.NONE)
            .initializers(
                starting -> starting.getBeanFactory().registerSingleton("inspection", inspection))
            .properties(
                "spring.config.location=" + settings.toUri(),
                "holdfast.spring.strict=true",
                "spring.datasource.url=" + database.jdbcUrl(),
                "spring.jpa.hibernate.ddl-auto=update")
            .run();
  }

  <T> T bean(Class<T> type) {
    return context.getBean(type);
  }

  /** Runs the action once, on the thread that is about to flush a changed entity. */
  void beforeNextUpdate(Runnable action) {
    beforeUpdate.set(action);
  }

  @Override
  public void close() {
    context.close();
  }
}
