package dev.holdfast.etcd;

import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.etcd.admin.ConcurrencyLayoutLister;
import dev.holdfast.etcd.admin.LockLister;
import dev.holdfast.etcd.admin.QueueInspector;
import dev.holdfast.etcd.admin.RevokeOperation;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.latch.LatchInspector;
import dev.holdfast.etcd.session.SessionOpener;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReplacesConnections;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * The etcd lock store. It supports two key layouts. The <i>concurrency layout</i> is compatible
 * with {@code etcdctl lock}, but has only exclusive locks. The default layout adds latches, shared
 * locks and semaphores ({@link #sharesUnits}), and acquires several locks in one transaction
 * ({@link #takesTogether}). {@link #elsewhere} returns the advice that is shown when a feature is
 * unsupported.
 */
final class EtcdStore implements LockStore, ReplacesConnections {

  private final EtcdOptions options;
  private final EtcdErrors errors;
  private final Cluster cluster;
  private final PendingReleases pendingReleases = new PendingReleases();
  private final SessionOpener sessionOpener;

  EtcdStore(EtcdOptions options, StoreContext context) {
    this.options = options;
    this.errors = new EtcdErrors(options);
    this.cluster = new Cluster(options, errors, context);
    this.sessionOpener = new SessionOpener(cluster, pendingReleases);
  }

  @Override
  public String kind() {
    return "etcd";
  }

  @Override
  public String location() {
    return options.location();
  }

  @Override
  public String address() {
    return options.address();
  }

  @Override
  public String description() {
    return "etcd at " + options.hosts();
  }

  @Override
  public Duration commandTimeout() {
    // In the concurrency layout, a call may have to wait for the previous call on the same lock.
    return options.concurrencyLayout() ? options.timeout().multipliedBy(2) : options.timeout();
  }

  @Override
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return cluster.diagnose(ttl);
  }

  @Override
  public List<String> warnings() {
    return cluster.warnings();
  }

  @Override
  public boolean notifiesHolders() {
    return !options.concurrencyLayout();
  }

  @Override
  public boolean sharesUnits() {
    return !options.concurrencyLayout();
  }

  @Override
  public String elsewhere() {
    return "use etcd:// without layout=concurrency";
  }

  @Override
  public boolean takesTogether() {
    return !options.concurrencyLayout();
  }

  @Override
  public Replacement replacement() {
    return cluster.replacement();
  }

  @Override
  public CompletionStage<Void> connect() {
    return translateErrors("", () -> cluster.check(cluster.keys().session(0)));
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return translateErrors("", () -> sessionOpener.open(ttl, listener));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    if (options.concurrencyLayout() && resource.kind() != ResourceKind.LOCK) {
      return unsupportedByLayout(resource);
    }
    return translateErrors(
        resource.name(),
        () ->
            resource.kind() == ResourceKind.LATCH
                ? new LatchInspector(cluster).view(resource)
                : pendingReleases
                    .whenCompleted(resource::equals)
                    .thenCompose(done -> inspector().inspect(resource)));
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    if (options.concurrencyLayout() && resource.kind() != ResourceKind.LOCK) {
      return unsupportedByLayout(resource);
    }
    return translateErrors(
        resource.name(),
        () ->
            pendingReleases
                .whenCompleted(resource::equals)
                .thenCompose(done -> inspector().inspectHead(resource)));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return options.concurrencyLayout()
        ? unsupportedByLayout(semaphore)
        : translateErrors(
            semaphore.name(),
            () ->
                pendingReleases
                    .whenCompleted(semaphore::equals)
                    .thenCompose(done -> inspector().permits(semaphore)));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return translateErrors(
        "",
        () ->
            options.concurrencyLayout()
                ? new ConcurrencyLayoutLister(cluster, pattern, options.prefix()).page(cursor)
                : new LockLister(cluster, pattern).page(cursor));
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    return translateErrors(
            "", () -> cluster.call(Rpcs.read(Op.getRange(cluster.keys().activities(), limit))))
        .thenApply(
            response -> response.results().get(0).keys().stream().map(KeyValue::value).toList());
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return translateErrors(
        resource.name(), () -> new RevokeOperation(cluster, resource).run(sequence, token, force));
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return translateErrors("", cluster.floor()::highestSequence);
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return options.concurrencyLayout()
        ? CompletableFuture.failedFuture(
            errors.unsupportedByLayout(
                "raising tokens, because other programs use the plain revision", ""))
        : translateErrors("", () -> cluster.floor().raise(floor));
  }

  private <T> CompletionStage<T> unsupportedByLayout(ResourceId resource) {
    String feature = resource.kind() == ResourceKind.LATCH ? "latches" : "semaphores";
    return CompletableFuture.failedFuture(errors.unsupportedByLayout(feature, resource.name()));
  }

  private <T> CompletionStage<T> translateErrors(
      String lockName, Supplier<CompletionStage<T>> call) {
    if (cluster.isClosed()) {
      return CompletableFuture.failedFuture(errors.unavailable("was closed", lockName, null));
    }
    return Futures.mapFailure(call.get(), failure -> errors.translate(failure, lockName));
  }

  private QueueInspector inspector() {
    return new QueueInspector(cluster, cluster.rpcClient().deadline());
  }

  @Override
  public CompletionStage<Void> close() {
    return cluster.close();
  }
}
