package dev.holdfast.benchmarks.contestant;

import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import java.util.function.BiFunction;
import org.springframework.boot.Banner;
import org.springframework.boot.WebApplicationType;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.builder.SpringApplicationBuilder;
import org.springframework.boot.jdbc.autoconfigure.DataSourceAutoConfiguration;
import org.springframework.context.ConfigurableApplicationContext;

/** Holdfast in a Spring Boot application, through one of the starter's ways to lock. */
final class SpringFormContestant implements Contestant {

  @EnableAutoConfiguration
  static class Application {}

  static class Service {
    @Locked(name = "#{#name}")
    public void run(String name, Runnable work) {
      work.run();
    }
  }

  private record Beans(HoldfastTemplate locks, Service service) {}

  private final ConfigurableApplicationContext context;
  private final Beans beans;
  private final BiFunction<Beans, String, BenchLock> form;

  private SpringFormContestant(
      String uri, BiFunction<Beans, String, BenchLock> form, String... properties) {
    this.form = form;
    context =
        new SpringApplicationBuilder(Application.class, Service.class)
            .web(WebApplicationType.NONE)
            .bannerMode(Banner.Mode.OFF)
            .registerShutdownHook(false)
            .properties("holdfast.url=" + HoldfastContestant.address(uri))
            .properties("logging.level.root=warn")
            .properties(properties)
            .run();
    beans = new Beans(context.getBean(HoldfastTemplate.class), context.getBean(Service.class));
  }

  static Contestant getLock(String uri) {
    return withoutDatabase(uri, (beans, name) -> new JdkLockAdapter(beans.locks.getLock(name)));
  }

  static Contestant template(String uri) {
    return withoutDatabase(uri, (beans, name) -> work -> beans.locks.lock(name).run(work));
  }

  static Contestant annotation(String uri) {
    return withoutDatabase(uri, (beans, name) -> work -> beans.service.run(name, work));
  }

  /** The work sends no statement, so the database is idle. The deposit measures its part. */
  static Contestant fencedLock(String uri, String jdbcUrl) {
    return new SpringFormContestant(
        uri,
        (beans, name) -> new JdkLockAdapter(beans.locks.getLock(name).fenced()),
        "spring.datasource.url=" + jdbcUrl,
        "holdfast.jdbc.initialize-schema=always");
  }

  private static Contestant withoutDatabase(String uri, BiFunction<Beans, String, BenchLock> form) {
    return new SpringFormContestant(
        uri, form, "spring.autoconfigure.exclude=" + DataSourceAutoConfiguration.class.getName());
  }

  @Override
  public BenchLock lock(String name) {
    return form.apply(beans, name);
  }

  @Override
  public void close() {
    context.close();
  }
}
