package dev.holdfast.etcd.connection;

import dev.holdfast.etcd.wire.Op;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.StoreContext;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/** The connections to a cluster, from the first to the end. */
public final class Cluster {

  private static final int MAJOR_MIN = 3;
  private static final int MINOR_MIN = 4;

  private final EtcdErrors errors;
  private final AtomicReference<@Nullable CompletableFuture<Void>> closed = new AtomicReference<>();
  private final Members members;
  private final Calls calls;
  private final Watches watches;

  /** Connects to nothing yet. */
  public Cluster(EtcdOptions options, EtcdErrors errors, StoreContext context) {
    this.errors = errors;
    this.members = new Members(options, context);
    Login login = new Login(options, context);
    this.calls = new Calls(options, context, members, login);
    this.watches = new Watches(context, members, login, calls.attemptNanos());
  }

  /** The calls. */
  public Calls calls() {
    return calls;
  }

  /** The watches. */
  public Watches watches() {
    return watches;
  }

  /** Whether it was closed. */
  public boolean closed() {
    return closed.get() != null;
  }

  /**
   * Looks whether the cluster can hold locks.
   *
   * @param ownKey a key that the user must be able to read
   * @return fails as users are to hear it
   */
  public CompletionStage<Void> check(String ownKey) {
    return calls
        .first(Rpcs.status())
        // Some releases allow Status to root only. All of those are recent enough.
        .exceptionallyCompose(
            failure ->
                CallFailedException.saysDenied(failure)
                    ? calls.first(Rpcs.read(Op.look(ownKey))).thenApply(answer -> "unknown")
                    : CompletableFuture.failedFuture(failure))
        .exceptionallyCompose(failure -> CompletableFuture.failedFuture(errors.ofFirst(failure)))
        .thenAccept(
            version -> {
              if (tooOld(version)) {
                throw errors.refused(
                    "its version is %s; 3.4 or newer is needed".formatted(version), "", null);
              }
            });
  }

  static boolean tooOld(String version) {
    String[] parts = version.split("\\.", 3);
    if (parts.length < 2 || !parts[0].matches("\\d{1,4}") || !parts[1].matches("\\d{1,4}")) {
      return false;
    }
    int major = Integer.parseInt(parts[0]);
    return major < MAJOR_MIN || (major == MAJOR_MIN && Integer.parseInt(parts[1]) < MINOR_MIN);
  }

  /**
   * Ends all watches and calls, and disconnects.
   *
   * @return completes when nothing runs any more
   */
  public CompletionStage<Void> close() {
    CompletableFuture<Void> closing = new CompletableFuture<>();
    CompletableFuture<Void> before = closed.compareAndExchange(null, closing);
    if (before != null) {
      return before.copy();
    }
    watches.close();
    Futures.pass(members::close, closing);
    return closing.copy();
  }
}
