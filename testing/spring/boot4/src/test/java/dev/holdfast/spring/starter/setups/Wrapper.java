package dev.holdfast.spring.starter.setups;

import com.p6spy.engine.spy.P6DataSource;
import com.p6spy.engine.spy.appender.Slf4JLogger;
import io.opentelemetry.api.OpenTelemetry;
import io.opentelemetry.instrumentation.jdbc.datasource.JdbcTelemetry;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;
import javax.sql.DataSource;
import net.ttddyy.dsproxy.support.ProxyDataSourceBuilder;
import org.springframework.beans.factory.support.MergedBeanDefinitionPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.cloud.context.scope.refresh.RefreshScope;
import org.springframework.context.annotation.AnnotatedBeanDefinitionReader;
import org.springframework.context.annotation.Bean;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.datasource.DelegatingDataSource;

/** What stands between the pool and the application. */
enum Wrapper {
  NONE,
  P6SPY,
  DATASOURCE_PROXY,
  OPENTELEMETRY,
  REFRESH_SCOPE,
  /** A refresh-scoped bean whose pool is replaced before each scenario. */
  REFRESHED,
  /** A bean post-processor replaces Holdfast's proxy with the pool again. */
  PROXY_REMOVED,
  /** After startup, the transaction manager and the {@code JdbcTemplate} get the bare pool. */
  PROXY_REMOVED_LATER,
  /** A data source that wraps the proxied pool, but takes its connections past the proxy. */
  PROXY_BYPASSED;

  private static final String BEAN = "dataSource";

  /** Declares the application's data source. Each call of {@code pools} opens a new pool. */
  void register(GenericApplicationContext app, Supplier<DataSource> pools) {
    switch (this) {
      case NONE, PROXY_REMOVED_LATER -> register(app, pools.get());
      case P6SPY -> {
        // The default appender writes a file to the working directory.
        System.setProperty("p6spy.config.appender", Slf4JLogger.class.getName());
        register(app, new P6DataSource(pools.get()));
      }
      case DATASOURCE_PROXY ->
          register(app, ProxyDataSourceBuilder.create(pools.get()).logQueryBySlf4j().build());
      case OPENTELEMETRY ->
          register(
              app,
              JdbcTelemetry.builder(OpenTelemetry.noop())
                  .setTransactionInstrumenterEnabled(true)
                  .build()
                  .wrap(pools.get()));
      case REFRESH_SCOPE, REFRESHED -> {
        app.registerBean(RefreshScope.class);
        new AnnotatedBeanDefinitionReader(app)
            .registerBean(RefreshScoped.class, () -> new RefreshScoped(pools));
      }
      case PROXY_REMOVED -> {
        DataSource pool = pools.get();
        register(app, pool);
        app.registerBean(ProxyRemover.class, () -> new ProxyRemover(pool));
      }
      case PROXY_BYPASSED -> {
        DataSource pool = pools.get();
        app.registerBean("pool", DataSource.class, () -> pool);
        app.registerBean(
            BEAN,
            DataSource.class,
            () -> new Bypass(app.getBean("pool", DataSource.class), pool),
            definition -> definition.setPrimary(true));
      }
    }
  }

  private static void register(GenericApplicationContext app, DataSource source) {
    app.registerBean(BEAN, DataSource.class, () -> source);
  }

  static class RefreshScoped {
    private final Supplier<DataSource> pools;

    RefreshScoped(Supplier<DataSource> pools) {
      this.pools = pools;
    }

    @Bean
    @org.springframework.cloud.context.config.annotation.RefreshScope
    DataSource dataSource() {
      return pools.get();
    }
  }

  /** Spring runs post-processors of this type after all others. */
  private record ProxyRemover(DataSource pool) implements MergedBeanDefinitionPostProcessor {
    @Override
    public void postProcessMergedBeanDefinition(
        RootBeanDefinition definition, Class<?> type, String name) {}

    @Override
    public Object postProcessAfterInitialization(Object bean, String name) {
      return name.equals(BEAN) ? pool : bean;
    }
  }

  /** Final, so that it cannot be replaced with a proxy of its own. */
  private static final class Bypass extends DelegatingDataSource {
    private final DataSource pool;

    Bypass(DataSource proxiedPool, DataSource pool) {
      super(proxiedPool);
      this.pool = pool;
    }

    @Override
    public Connection getConnection() throws SQLException {
      return pool.getConnection();
    }
  }
}
