package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.ReleaseSettings;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import io.r2dbc.spi.Connection;
import io.r2dbc.spi.ConnectionFactories;
import io.r2dbc.spi.ConnectionFactory;
import io.r2dbc.spi.ConnectionFactoryMetadata;
import io.r2dbc.spi.Result;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIf;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.reactivestreams.Publisher;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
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
    private final Interceptions interceptions;

    Connections(ConnectionFactory driver, Interceptions interceptions) {
      this.driver = driver;
      this.interceptions = interceptions;
    }

    @Override
    public Publisher<? extends Connection> create() {
      return Mono.from(driver.create()).map(it -> interceptions.wrap(Connection.class, it));
    }

    @Override
    public ConnectionFactoryMetadata getMetadata() {
      return driver.getMetadata();
    }
  }

  private DatabaseServer server;
  private Connections connections;

  static boolean hasDriver() {
    return ClassUtils.isPresent("io.r2dbc.postgresql.PostgresqlConnectionFactory", null);
  }

  @BeforeAll
  void startApplication() {
    server = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    String url = "r2dbc:postgresql://holdfast@127.0.0.1:" + server.port() + "/postgres";
    connections = new Connections(ConnectionFactories.get(url), interceptions);
    context.registerBean(ConnectionFactory.class, () -> connections);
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

  /** Cancels a call whose batch waits in the server, and keeps it waiting during the check. */
  private void cancelBatch(
      BeanFactory beans, Function<Connection, Publisher<Void>> cleanup, Consumer<Lease> check) {
    List<Lease> leases = new CopyOnWriteArrayList<>();
    Mono<Void> batch =
        Mono.usingWhen(
            beans.getBean(ConnectionFactory.class).create(),
            it ->
                Flux.from(it.createBatch().add("SELECT pg_advisory_xact_lock(1)").execute())
                    .flatMap(Result::getRowsUpdated)
                    .then(),
            cleanup);
    try (var blocker = new SingleConnectionDataSource(server.jdbcUrl(), true)) {
      JdbcTemplate sql = new JdbcTemplate(blocker);
      sql.execute("SELECT pg_advisory_lock(1)");
      Disposable call = beans.getBean(Service.class).run("a", leases, batch).subscribe();
      until(() -> !sql.queryForList("SELECT 1 FROM pg_locks WHERE NOT granted").isEmpty());
      call.dispose();
      check.accept(leases.get(0));
    }
  }

  @Test
  void abandonedBatch_keepsItsLock() {
    cancelBatch(context, Connection::close, lease -> assertThat(lease.isHeld()).isTrue());
  }

  @Test
  void connectionThatStaysOpen_keepsTheLockOnlyUntilItsStatementEnds() {
    CompletableFuture<Connection> validated = new CompletableFuture<>();
    interceptions.onNext(
        "validate",
        call -> {
          validated.complete((Connection) call.getThis());
          return call.proceed();
        });

    cancelBatch(
        context,
        it -> Mono.empty(),
        lease -> {
          until(() -> validated.isDone() || !lease.isHeld());
          assertThat(lease.isHeld()).isTrue();
        });

    until(() -> !isLocked("a"));
    Mono.from(validated.join().close()).block(TIMEOUT);
  }

  @Test
  void brokenConnection_doesNotKeepTheLock() {
    interceptions.onNext("validate", call -> Mono.error(new IOException("connection reset")));

    cancelBatch(context, Connection::close, lease -> until(() -> !isLocked("a")));
  }

  @Test
  void statementThatOutlastsTheTimeout_doesNotKeepTheLock() {
    try (var impatient = new AnnotationConfigApplicationContext()) {
      impatient.registerBean(LockClient.class, () -> LockClient.connect(store));
      impatient.registerBean(ConnectionFactory.class, () -> connections);
      impatient.registerBean(
          ReleaseSettings.class,
          () -> new ReleaseSettings(Locked.Release.AFTER_METHOD, Duration.ofMillis(1)));
      impatient.register(Locking.class, Service.class);
      impatient.refresh();

      cancelBatch(impatient, Connection::close, lease -> until(() -> !isLocked("a")));
    }
  }
}
