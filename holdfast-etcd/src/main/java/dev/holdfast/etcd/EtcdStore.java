package dev.holdfast.etcd;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.StoreFinding;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.layout.Keys;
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
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/** Locks kept in etcd. */
final class EtcdStore implements LockStore {

  private final EtcdOptions options;
  private final EtcdErrors errors;
  private final Parts parts;

  EtcdStore(EtcdOptions options, StoreContext context) {
    this.options = options;
    this.errors = new EtcdErrors(options);
    this.parts =
        new Parts(
            options.sharedLayout() ? Keys.shared(options.prefix()) : new Keys(options.prefix()),
            errors,
            context,
            new Cluster(options, errors, context));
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
    return parts.cluster.diagnose(parts.keys::session, ttl);
  }

  @Override
  public List<String> warnings() {
    return parts.cluster.warnings();
  }

  @Override
  public boolean sharesUnits() {
    return !options.sharedLayout();
  }

  @Override
  public String elsewhere() {
    return "a store of etcd:// without layout=concurrency has them";
  }

  @Override
  public boolean takesTogether() {
    return !options.sharedLayout();
  }

  @Override
  public CompletionStage<Void> connect() {
    return explained("", () -> parts.cluster.check(parts.keys.session(0)));
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return explained(
        "",
        () ->
            new Opening(parts, ttl, listener)
                .open()
                .thenApply(
                    session ->
                        options.sharedLayout() ? new ConcurrencySession(parts, session) : session));
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    if (options.sharedLayout() && resource.kind() != ResourceKind.LOCK) {
      return notInLayout(resource);
    }
    return explained(
        resource.name(),
        () ->
            resource.kind() == ResourceKind.LATCH
                ? new LatchViews(parts).view(resource)
                : parts
                    .releases
                    .done(resource::equals)
                    .thenCompose(done -> new Inspection(parts, resource).run()));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return options.sharedLayout()
        ? notInLayout(semaphore)
        : explained(
            semaphore.name(),
            () ->
                parts
                    .releases
                    .done(semaphore::equals)
                    .thenCompose(done -> new PermitsCalls(parts, semaphore).permits()));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return explained(
        "",
        () ->
            options.sharedLayout()
                ? new SharedListing(parts, pattern, options.prefix()).page(cursor)
                : new Listing(parts, pattern).page(cursor));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    return explained(
        resource.name(), () -> new Revoking(parts, resource).run(sequence, token, force));
  }

  private <T> CompletionStage<T> notInLayout(ResourceId resource) {
    String what = resource.kind() == ResourceKind.LATCH ? "latches" : "semaphores";
    return CompletableFuture.failedFuture(errors.notInLayout(what, resource.name()));
  }

  private <T> CompletionStage<T> explained(String lockName, Supplier<CompletionStage<T>> call) {
    if (parts.cluster.closed()) {
      return CompletableFuture.failedFuture(errors.unavailable("was closed", lockName, null));
    }
    return call.get()
        .handle(
            (value, failure) -> {
              if (failure != null) {
                HoldfastException known = errors.of(failure, lockName);
                throw new CompletionException(known);
              }
              return value;
            });
  }

  @Override
  public CompletionStage<Void> close() {
    return parts.cluster.close();
  }
}
