package dev.holdfast.jdbc.store;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.jdbc.admin.JdbcDoctor;
import dev.holdfast.jdbc.admin.Lister;
import dev.holdfast.jdbc.admin.Revoker;
import dev.holdfast.jdbc.commit.Change;
import dev.holdfast.jdbc.commit.Change.Mode;
import dev.holdfast.jdbc.connection.Connector;
import dev.holdfast.jdbc.connection.DatabaseFailure;
import dev.holdfast.jdbc.session.SessionManager;
import dev.holdfast.jdbc.state.InspectionViews;
import dev.holdfast.jdbc.state.MutableRow;
import dev.holdfast.jdbc.state.PermitRules;
import dev.holdfast.jdbc.state.RowKey;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.RevocationValue;
import dev.holdfast.store.support.GrantsPausedException;
import dev.holdfast.store.support.PausesGrants;
import dev.holdfast.store.support.ReplacesConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Function;

/** The SQL store. A resource is one row, which contains its holders and its queue. Thread-safe. */
final class JdbcStore implements LockStore, ReplacesConnections, PausesGrants {

  private final Connector connector;
  private final SessionManager sessionManager;
  private final JdbcDoctor doctor;

  JdbcStore(Connector connector) {
    this.connector = connector;
    sessionManager = new SessionManager(connector);
    doctor = new JdbcDoctor(connector, sessionManager.changeWorker(), sessionManager.listener());
  }

  @Override
  public String kind() {
    return "jdbc";
  }

  @Override
  public String address() {
    return connector.displayOptions().address();
  }

  @Override
  public String location() {
    return connector.location();
  }

  @Override
  public String description() {
    return connector.displayOptions().description();
  }

  @Override
  public Duration commandTimeout() {
    return connector.options().timeout();
  }

  /** Whether a holder can be notified when another request starts to wait. */
  @Override
  public boolean notifiesHolders() {
    return sessionManager.listener().mayListen();
  }

  /** Read locks, semaphores and latches are supported. */
  @Override
  public boolean sharesUnits() {
    return true;
  }

  @Override
  public Replacement replacement() {
    return connector.replacement().state();
  }

  /** Whether a call failed only because grants are paused. */
  @Override
  public boolean isMoving(HoldfastException failure) {
    return GrantsPausedException.causing(failure).isPresent();
  }

  /** The pause has a fixed length. */
  @Override
  public boolean awaitsClient() {
    return false;
  }

  @Override
  public Optional<String> currentPause() {
    return sessionManager.promotions().report().currentPause();
  }

  @Override
  public void onPaused(Consumer<Duration> receiver) {
    sessionManager.promotions().report().setReceiver(receiver);
  }

  @Override
  public CompletionStage<Void> connect() {
    return sessionManager.connect().thenCompose(connected -> doctor.refreshWarningsIfDue());
  }

  @Override
  public Optional<HoldfastException> missing(Duration waited) {
    return Optional.of(
        DatabaseFailure.toHoldfastException(
            connector.noAnswer(waited), connector.displayOptions(), ""));
  }

  @Override
  public List<String> warnings() {
    return doctor.warnings();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return doctor.diagnose(sessionManager.connect(), ttl);
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    CompletionStage<StoreSession> opening = sessionManager.open(ttl, listener);
    var _ = opening.thenRun(doctor::readFirstWarnings);
    return opening;
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return read(resource, InspectionViews::of);
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return read(resource, InspectionViews::head);
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return read(semaphore, PermitRules::permits);
  }

  private <T> CompletionStage<T> read(ResourceId resource, Function<MutableRow, T> view) {
    return sessionManager
        .committer()
        .submit(new Change<>(RowKey.of(resource), /* session= */ null, Mode.READ_ONLY, view));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return sessionManager.changeWorker().submit(tables -> Lister.list(tables, pattern, cursor));
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    return sessionManager.changeWorker().submit(tables -> Lister.readActivity(tables, limit));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    RevocationValue revocation =
        new RevocationValue(resource, token, force, sessionManager.requester("", ""));
    return Revoker.revoke(sessionManager.committer(), sequence, revocation);
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return sessionManager.committer().floor().highestSequence();
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return sessionManager.committer().floor().raise(floor);
  }

  @Override
  public CompletionStage<Void> close() {
    return sessionManager.close();
  }
}
