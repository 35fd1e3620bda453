package dev.holdfast.jdbc;

import dev.holdfast.jdbc.state.LatchRules;
import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Feature;
import dev.holdfast.tck.NetworkLink;
import dev.holdfast.tck.RestartableServer;
import dev.holdfast.tck.StoreUnderTest;
import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.net.URI;
import java.time.Duration;
import java.util.EnumSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Runs the store contract suite against a database. Each instance has its own tables. */
public abstract class JdbcUnderTest implements StoreUnderTest {

  /** PostgreSQL, with notifications. */
  public static final class Postgres extends JdbcUnderTest {
    public Postgres() {
      super(DatabaseProgram.POSTGRESQL, true);
    }
  }

  /** MariaDB. */
  public static final class Mariadb extends JdbcUnderTest {
    public Mariadb() {
      super(DatabaseProgram.MARIADB, false);
    }
  }

  /** MySQL. */
  public static final class Mysql extends JdbcUnderTest {
    public Mysql() {
      super(DatabaseProgram.MYSQL, false);
    }
  }

  final TestTables tables;
  private final DatabaseProgram program;
  private final boolean notifies;

  JdbcUnderTest(DatabaseProgram program, boolean notifies) {
    this.tables = new TestTables(StoreFixture.SHARED.get(program));
    this.program = program;
    this.notifies = notifies;
  }

  @Override
  public String uri() {
    return tables.uri().substring("jdbc:".length()) + "&connectTimeout=1m";
  }

  @Override
  public boolean hasFloor() {
    return true;
  }

  @Override
  public Set<Feature> requiredFeatures() {
    return notifies ? EnumSet.allOf(Feature.class) : Set.of(Feature.MINIMUM_HOLDS);
  }

  @Override
  public Set<Capability> capabilities() {
    Set<Capability> all =
        EnumSet.complementOf(EnumSet.of(Capability.TOGETHER, Capability.SERVES_AT_END));
    if (!notifies) {
      all.removeAll(Set.of(Capability.PLACES, Capability.EXACT_RELEASE));
    }
    return all;
  }

  /** Ignores the entries of ended sessions and leases, which the next change or sweep removes. */
  @Override
  public List<String> leftovers() {
    List<Row> rows = tables.usedRows();
    List<String> sessions = sessions();
    long now = tables.run(t -> t.reader().read(List.of(), List.of(), List.of()).clock());
    return rows.stream()
        .filter(row -> row.key().isResource())
        .flatMap(row ->
            row.entries().stream()
                .filter(entry ->
                    entry.holdUntil() > now
                        || (sessions.contains(entry.session())
                            && !entry.released()
                            && !entry.isPastDeadline(now)))
                .map(entry -> row.key() + " " + entry.id()))
        .toList();
  }

  @Override
  public List<String> sessions() {
    return tables.sessions();
  }

  @Override
  public void endSession(String sessionId) {
    tables.run(t -> t.sessions().delete(sessionId));
  }

  @Override
  public void forget(ResourceId resource) {
    tables.deleteRow(RowKey.of(resource));
  }

  @Override
  public int awaiting(ResourceId latch) {
    List<String> sessions = sessions();
    return (int)
        tables.row(RowKey.of(latch)).entries().stream()
            .filter(
                entry -> sessions.contains(entry.session()) && LatchRules.endOf(entry).isEmpty())
            .count();
  }

  @Override
  public Optional<NetworkLink> openLink() {
    URI direct = URI.create(uri());
    TcpProxy proxy = TcpProxy.ofBytes(direct.getHost(), direct.getPort());
    String uri = uri().replace(":" + direct.getPort() + "/", ":" + proxy.port() + "/");
    return Optional.of(new ProxyLink(uri, proxy));
  }

  private record ProxyLink(String uri, TcpProxy proxy) implements NetworkLink {

    @Override
    public void delay(Duration latency) {
      proxy.delay(Direction.TO_SERVER, latency);
    }

    @Override
    public void close() {
      proxy.close();
    }
  }

  @Override
  public Optional<AutoCloseable> lockRecords(List<ResourceId> locks) {
    return Optional.of(tables.lockRows(locks.stream().map(RowKey::of).toList()));
  }

  @Override
  public Optional<RestartableServer> startRestartable() {
    DatabaseServer server = DatabaseServer.startDurable(program);
    Runnable restart =
        () -> {
          server.crash();
          server.restart();
        };
    String uri = StoreFixture.patient(server.jdbcUrl() + "&createTables=true");
    return Optional.of(RestartableServer.of(uri, restart, server::close));
  }

  @Override
  public void close() {
    tables.close();
  }
}
