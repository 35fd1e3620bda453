package dev.holdfast.spring.starter.setups;

import dev.holdfast.LockClient;
import dev.holdfast.spring.starter.setups.Setup.Store;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.stream.Collectors;
import javax.sql.DataSource;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.context.annotation.ImportCandidates;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;

/** One running instance of the Spring Boot application, with its own pool and lock client. */
final class Instance implements AutoCloseable {

  @EnableAutoConfiguration
  static class Application {}

  final ConfigurableApplicationContext context;
  final Accounts accounts;
  final LockClient locks;

  /** The pools, without any proxy. Each refresh of a refresh-scoped bean adds one. */
  final List<Pool.Open> pools = new CopyOnWriteArrayList<>();

  /**
   * Starts an instance.
   *
   * @param storeUrl not used if the SQL store can copy the settings of the pool
   */
  Instance(Setup setup, String url, String storeUrl, String... further) {
    List<String> properties = new ArrayList<>(List.of(further));
    properties.add(
        setup.store() == Store.SQL && setup.isCopiedByTheSqlStore()
            ? "holdfast.store=jdbc"
            : "holdfast.url=" + storeUrl);
    if (setup.access() == Access.JPA_TENANTS) {
      properties.add("holdfast.jdbc.table-prefix=public.holdfast");
    }
    try {
      context =
          new SpringApplicationBuilder(Application.class)
              .sources(setup.access().configurations().toArray(Class<?>[]::new))
              .web(WebApplicationType.NONE)
              .bannerMode(Banner.Mode.OFF)
              .registerShutdownHook(false)
              .properties(properties.toArray(String[]::new))
              .properties(
                  "holdfast.jdbc.initialize-schema=always",
                  // No lease expires or is renewed, and no wait ends on a busy machine.
                  "holdfast.session.ttl=10m",
                  "holdfast.jdbc.timeout=20s",
                  "holdfast.fencing.max-wait=20s",
                  "logging.level.root=error")
              .initializers(app -> register((GenericApplicationContext) app, setup, url))
              .run("--spring.autoconfigure.exclude=" + unusedAutoConfigurations(setup));
    } catch (RuntimeException e) {
      closePools();
      throw e;
    }
    if (setup.wrapper() == Wrapper.PROXY_REMOVED_LATER) {
      DataSource pool = pools.get(0).source();
      context.getBean(DataSourceTransactionManager.class).setDataSource(pool);
      context.getBean(JdbcTemplate.class).setDataSource(pool);
    }
    accounts = context.getBean(Accounts.class);
    locks = context.getBean(LockClient.class);
  }

  private void register(GenericApplicationContext app, Setup setup, String url) {
    setup.wrapper().register(app, () -> openPool(setup.pool(), url));
    app.registerBean(
        Accounts.class,
        () ->
            new Accounts(
                setup.access().balances(app, url), app.getBean(PlatformTransactionManager.class)));
  }

  private DataSource openPool(Pool pool, String url) {
    Pool.Open open = pool.open(url);
    pools.add(open);
    return open.source();
  }

  /** The class path has many libraries for other tests, whose beans would slow down each start. */
  private static String unusedAutoConfigurations(Setup setup) {
    String used =
        "dev\\.holdfast\\..*|org\\.springframework\\.boot\\.(autoconfigure\\.aop|jdbc|transaction%s)\\..*"
            .formatted(setup.access().usesJpa() ? "|hibernate" : "");
    return ImportCandidates.load(AutoConfiguration.class, null).getCandidates().stream()
        .filter(name -> !name.matches(used))
        .collect(Collectors.joining(","));
  }

  int borrowedConnections() throws Exception {
    int borrowed = 0;
    for (Pool.Open pool : pools) {
      borrowed += pool.borrowed().call().intValue();
    }
    return borrowed;
  }

  private void closePools() {
    try (Resources resources = new Resources()) {
      pools.forEach(pool -> resources.add(pool.closer()));
    }
  }

  @Override
  public void close() {
    context.close();
    closePools();
  }
}
