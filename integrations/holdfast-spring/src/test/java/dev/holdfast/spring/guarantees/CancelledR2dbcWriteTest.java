package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.spring.Locked;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.reactivestreams.Publisher;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.util.ClassUtils;
import reactor.core.Disposable;
import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;
import reactor.core.publisher.Sinks;

/** Cancellation does not recall a statement, so the lock is held until PostgreSQL has run it. */
@EnabledIf(value = "hasDriver", disabledReason = "only holdfast-spring has an R2DBC driver")
class CancelledR2dbcWriteTest extends LockFixture {
  static class Service {
    @Locked("#{#name}")
    public Mono<Void> run(String name, List<Lease> leases, Mono<Void> work) {
      leases.add(lease());
      return work;
    }
  }

  /** Unlike the driver's own factory, this class can be proxied. */
  static class Connections implements ConnectionFactory {
    private final ConnectionFactory driver;

    Connections(ConnectionFactory driver) {
      this.driver = driver;
    }

    @Override
    public Publisher<? extends Connection> create() {
      return driver.create();
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
      return driver.getMetadata();
    }
  }

  private DatabaseServer server;

  static boolean hasDriver() {
    return ClassUtils.isPresent("io.r2dbc.postgresql.PostgresqlConnectionFactory", null);
  }

  @BeforeAll
  void startApplication() {
    server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    String url = "r2dbc:postgresql://holdfast@127.0.0.1:" + server.port() + "/postgres";
    context.registerBean(
        ConnectionFactory.class, () -> new Connections(ConnectionFactories.get(url)));
    start(client, Service.class);
  }

  @AfterAll
  void stopServer() {
    server.close();
  }

  @ParameterizedTest
  @CsvSource({"cancel, false", "error, false", "complete, false", "cancel, true", "error, true"})
  void abandonedStatement_keepsItsLockAndTheEnclosingOne(String ending, boolean cached) {
    Service service = context.getBean(Service.class);
    List<Lease> leases = new CopyOnWriteArrayList<>();
    Sinks.Empty<Void> timeout = Sinks.empty();
    Mono<Void> statement =
        Mono.usingWhen(
            context.getBean(ConnectionFactory.class).create(),
            it ->
                Flux.from(it.createStatement("SELECT pg_advisory_xact_lock(1)").execute())
                    .flatMap(Result::getRowsUpdated)
                    .then(),
            Connection::close);
    // A cancellation does not pass through cache(), so the connection never learns of it.
    Mono<Void> write = cached ? statement.cache() : statement;
    Mono<Void> work =
        service.run("a", leases, service.run("b", leases, timeout.asMono().or(write)));

    try (var blocker = new SingleConnectionDataSource(server.jdbcUrl(), true)) {
      JdbcTemplate sql = new JdbcTemplate(blocker);
      sql.execute("SELECT pg_advisory_lock(1)");
      Disposable call = work.onErrorComplete().subscribe();
      until(() -> !sql.queryForList("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());

      switch (ending) {
        case "cancel" -> call.dispose();
        case "error" -> timeout.tryEmitError(new TimeoutException()).orThrow();
        default -> timeout.tryEmitEmpty().orThrow();
      }

      assertThat(leases).hasSize(2).allMatch(Lease::isHeld);
    }
  }
}
