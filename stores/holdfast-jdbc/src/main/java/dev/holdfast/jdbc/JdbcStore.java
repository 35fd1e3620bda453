package dev.holdfast.jdbc;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.StoreFinding;
import dev.holdfast.jdbc.admin.JdbcDoctor;
import dev.holdfast.jdbc.admin.Lister;
import dev.holdfast.jdbc.admin.Revoker;
import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.connection.Connector;
import dev.holdfast.jdbc.session.Sessions;
import dev.holdfast.jdbc.state.Draft;
import dev.holdfast.jdbc.state.PermitRules;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.jdbc.state.Views;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.RevocationValue;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The SQL store. A resource is one row, which contains its holders and its queue. Thread-safe. */
final class JdbcStore implements LockStore {

  private final Connector connector;
  private final Sessions sessions;
  private final JdbcDoctor doctor;

  JdbcStore(Connector connector) {
    this.connector = connector;
    sessions = new Sessions(connector);
    doctor = new JdbcDoctor(connector, sessions.changes(), sessions.listener());
  }

  @Override
  public String kind() {
    return "jdbc";
  }

  @Override
  public String address() {
    return connector.displayed().address();
  }

  @Override
  public String description() {
    return connector.displayed().description();
  }

  @Override
  public Duration commandTimeout() {
    return connector.options().timeout();
  }

  @Override
  public Optional<Duration> recordTtl() {
    return Optional.empty();
  }

  @Override
  public boolean notifiesHolders() {
    return sessions.listener().mayListen();
  }

  @Override
  public boolean sharesUnits() {
    return true;
  }

  @Override
  public CompletionStage<Void> connect() {
    return sessions.connect().thenCompose(connected -> doctor.refreshWarningsIfDue());
  }

  @Override
  public List<String> warnings() {
    return doctor.warnings();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return doctor.diagnose(sessions.connect(), ttl);
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return sessions.open(ttl, listener);
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return read(resource, Views::of);
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return read(resource, Views::head);
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return read(semaphore, PermitRules::permits);
  }

  private <T> CompletionStage<T> read(ResourceId resource, Function<Draft, T> view) {
    return sessions.committer().submit(new Change<>(RowKey.of(resource), null, Mode.INSPECT, view));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return sessions.changes().submit(tables -> Lister.list(tables, pattern, cursor));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    RevocationValue revocation =
        new RevocationValue(resource, token, force, sessions.party("", ""));
    return Revoker.revoke(sessions.committer(), sequence, revocation);
  }

  @Override
  public CompletionStage<Void> close() {
    return sessions.close();
  }
}
