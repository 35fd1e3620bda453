package dev.holdfast.etcd;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;
import dev.holdfast.StoreFinding;
import dev.holdfast.etcd.admin.LockLister;
import dev.holdfast.etcd.admin.QueueInspector;
import dev.holdfast.etcd.admin.RevokeOperation;
import dev.holdfast.etcd.admin.SharedLayoutLister;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.latch.LatchViews;
import dev.holdfast.etcd.session.SessionOpener;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.store.support.Futures;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** The etcd lock store. */
final class EtcdStore implements LockStore {

  private final EtcdOptions options;
  private final EtcdErrors errors;
  private final Cluster cluster;
  private final PendingReleases releases = new PendingReleases();
  private final SessionOpener sessions;

  EtcdStore(EtcdOptions options, StoreContext context) {
    this.options = options;
    this.errors = new EtcdErrors(options);
    this.cluster = new Cluster(options, errors, context);
    this.sessions = new SessionOpener(cluster, releases);
  }

  @Override
  public String kind() {
    return "etcd";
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
    // In the shared layout a call may have to wait for the one before it.
    return options.sharedLayout() ? options.timeout().multipliedBy(2) : options.timeout();
  }

  @Override
  public Optional<Duration> recordTtl() {
    return Optional.empty();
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
  public boolean sharesUnits() {
    return !options.sharedLayout();
  }

  @Override
  public String elsewhere() {
    return "use etcd:// without layout=concurrency";
  }

  @Override
  public boolean takesTogether() {
    return !options.sharedLayout();
  }

  @Override
  public CompletionStage<Void> connect() {
    return translateErrors("", () -> cluster.check(cluster.keys().session(0)));
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return translateErrors("", () -> sessions.open(ttl, listener));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    if (options.sharedLayout() && resource.kind() != ResourceKind.LOCK) {
      return notInLayout(resource);
    }
    return translateErrors(
        resource.name(),
        () ->
            resource.kind() == ResourceKind.LATCH
                ? new LatchViews(cluster).view(resource)
                : releases
                    .done(resource::equals)
                    .thenCompose(done -> inspector().inspect(resource)));
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    if (options.sharedLayout() && resource.kind() != ResourceKind.LOCK) {
      return notInLayout(resource);
    }
    return translateErrors(
        resource.name(),
        () -> releases.done(resource::equals).thenCompose(done -> inspector().head(resource)));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return options.sharedLayout()
        ? notInLayout(semaphore)
        : translateErrors(
            semaphore.name(),
            () ->
                releases
                    .done(semaphore::equals)
                    .thenCompose(done -> inspector().permits(semaphore)));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return translateErrors(
        "",
        () ->
            options.sharedLayout()
                ? new SharedLayoutLister(cluster, pattern, options.prefix()).page(cursor)
                : new LockLister(cluster, pattern).page(cursor));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return translateErrors(
        resource.name(), () -> new RevokeOperation(cluster, resource).run(sequence, token, force));
  }

  private <T> CompletionStage<T> notInLayout(ResourceId resource) {
    String feature = resource.kind() == ResourceKind.LATCH ? "latches" : "semaphores";
    return CompletableFuture.failedFuture(errors.notInLayout(feature, resource.name()));
  }

  private <T> CompletionStage<T> translateErrors(
      String lockName, Supplier<CompletionStage<T>> call) {
    if (cluster.isClosed()) {
      return CompletableFuture.failedFuture(errors.unavailable("was closed", lockName, null));
    }
    return Futures.mapFailure(call.get(), failure -> errors.of(failure, lockName));
  }

  private QueueInspector inspector() {
    return new QueueInspector(cluster, cluster.rpcClient().deadline());
  }

  @Override
  public CompletionStage<Void> close() {
    return cluster.close();
  }
}
