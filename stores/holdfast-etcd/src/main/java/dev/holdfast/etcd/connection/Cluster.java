package dev.holdfast.etcd.connection;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.wire.MemberStatus;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.ReplacesConnections.Replacement;
import java.lang.System.Logger;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** The client's access to an etcd cluster: owns the connections, calls and watches. Thread-safe. */
public final class Cluster {

  private static final Logger LOGGER = System.getLogger(Cluster.class.getName());

  private final EtcdOptions options;
  private final StoreContext context;
  private final EtcdErrors errors;
  private final AtomicReference<@Nullable CompletableFuture<Void>> closeFuture =
      new AtomicReference<>();
  private final Keys keys;
  private final Members members;
  private final RpcClient rpcClient;
  private final Watches watches;
  private final FloorKey floor;
  private final CallLimiter backgroundCalls = new CallLimiter();

  // Written once, by the network thread that completes check().
  private volatile List<String> warnings = List.of();

  /** Creates the cluster handle without connecting. */
  public Cluster(EtcdOptions options, EtcdErrors errors, StoreContext context) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.keys =
        options.concurrencyLayout()
            ? Keys.concurrencyLayout(options.prefix())
            : new Keys(options.prefix());
    GrpcVersions.warnIfMixed();
    try {
      this.members = new Members(options, context);
    } catch (LinkageError e) {
      throw errors.translate(e, "");
    }
    Login login = new Login(options, context, errors);
    this.rpcClient = new RpcClient(options, context, members, login);
    this.watches = new Watches(context, members, login, rpcClient.attemptTimeoutNanos());
    this.floor = new FloorKey(this);
  }

  /** A refusal counts only if no other member can take the calls. */
  public Replacement replacement() {
    List<Member> all = members.all();
    if (all.stream().allMatch(member -> member.connector().wasRefused())) {
      return Replacement.REFUSED;
    }
    return all.stream().anyMatch(Member::isReplacingConnection)
        ? Replacement.IN_PROGRESS
        : Replacement.NONE;
  }

  /** The key layout that the address selects. */
  public Keys keys() {
    return keys;
  }

  /** Creates exceptions that name this cluster. */
  public EtcdErrors errors() {
    return errors;
  }

  /** The client's identity, clock and scheduler. */
  public StoreContext context() {
    return context;
  }

  /** Sends unary calls. */
  public RpcClient rpcClient() {
    return rpcClient;
  }

  /** Sends an idempotent call with a new deadline. */
  public <T> CompletableFuture<T> call(Rpc<T> rpc) {
    return rpcClient.callWithRetry(rpc, rpcClient.deadline());
  }

  /** Runs a background operation. It is queued if too many are already in flight. */
  public <T> CompletableFuture<T> runInBackground(Supplier<CompletableFuture<T>> operation) {
    return backgroundCalls.submit(operation);
  }

  /** Runs a task on the timer; it cannot be cancelled. */
  public void schedule(Runnable task, long nanos) {
    var _ = context.scheduler().schedule(task, nanos);
  }

  /** The floor of the sequences. */
  public FloorKey floor() {
    return floor;
  }

  /** Manages the watch stream. */
  public Watches watches() {
    return watches;
  }

  /** Whether {@link #close} was called. */
  public boolean isClosed() {
    return closeFuture.get() != null;
  }

  /**
   * Checks that the cluster is reachable and has a supported version.
   *
   * @param readableKey a key that the user must be able to read
   * @return a stage that fails with a user-facing exception
   */
  public CompletionStage<Void> check(String readableKey) {
    return rpcClient
        .callInitial(Rpcs.status())
        .thenApply(MemberStatus::version)
        // Some etcd releases allow only root to call Status. All such releases meet the minimum
        // version.
        .exceptionallyCompose(failure ->
            CallFailedException.isPermissionDenied(failure)
                ? rpcClient
                    .callInitial(Rpcs.read(Op.getMetadata(readableKey)))
                    .thenApply(response -> "unknown")
                : CompletableFuture.failedFuture(failure))
        .exceptionallyCompose(
            failure -> CompletableFuture.failedFuture(errors.translateInitialCall(failure)))
        .thenAccept(this::checkVersion);
  }

  /** Fails if no endpoint but a gRPC proxy is available: see {@link ProxyCheck}. */
  public CompletableFuture<Void> refuseProxies(long deadlineNanos) {
    return refuseProxies(deadlineNanos, members.size());
  }

  private CompletableFuture<Void> refuseProxies(long deadlineNanos, int attempts) {
    Member member = members.choose();
    // A watch that gets no response must leave time to continue, where that is possible.
    long timeoutNanos =
        rpcClient.remainingNanos(deadlineNanos) / (attempts > 1 || member.isDirect() ? 2 : 1);
    return ProxyCheck.refuseProxy(rpcClient, member, keys.session(0), timeoutNanos)
        .exceptionallyCompose(refusal -> {
          members.markFailed(member);
          return attempts > 1
              ? refuseProxies(deadlineNanos, attempts - 1)
              : CompletableFuture.failedFuture(refusal);
        });
  }

  /** Renews a lease at the next member in turn, and returns its TTL in seconds. */
  CompletableFuture<Long> keepAlive(
      long lease, Duration timeout, @Nullable Consumer<Long> onLateResponse) {
    return ProxyCheck.keepAlive(
        rpcClient,
        members.chooseForRenewal(),
        lease,
        keys.session(0),
        timeout.toNanos(),
        onLateResponse);
  }

  private void checkVersion(String version) {
    StoreFinding finding = VersionCheck.of(options.hosts(), version);
    if (finding.status() == Status.FAILED) {
      throw errors.refused(finding.detail(), "", null);
    }
    if (finding.status() == Status.UNSAFE) {
      String warning =
          "%s: %s. %s %s"
              .formatted(
                  finding.server(), finding.detail(), finding.consequence(), finding.remedy());
      warnings = List.of(warning);
      LOGGER.log(Logger.Level.WARNING, "{0}", warning);
    }
  }

  /** Returns the warnings found by {@link #check}. */
  public List<String> warnings() {
    return warnings;
  }

  /** Runs health checks on every cluster member that the store address lists. */
  public CompletionStage<List<StoreFinding>> diagnose(Duration ttl) {
    return new EtcdDoctor(options, context, errors, members)
        .run(keys.session(0), ttl, new WatchProbe(this));
  }

  /**
   * Cancels all watches and calls, and disconnects.
   *
   * @return a stage that completes when the threads have terminated
   */
  public CompletionStage<Void> close() {
    CompletableFuture<Void> closing = new CompletableFuture<>();
    CompletableFuture<Void> earlierClose = closeFuture.compareAndExchange(null, closing);
    if (earlierClose != null) {
      return earlierClose.copy();
    }
    watches.close();
    Futures.forward(members::close, closing);
    return closing.copy();
  }
}
