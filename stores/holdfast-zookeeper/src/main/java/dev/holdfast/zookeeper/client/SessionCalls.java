package dev.holdfast.zookeeper.client;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.ordered.SharedReads;
import dev.holdfast.store.support.CallLimiter;
import dev.holdfast.store.support.Futures;
import dev.holdfast.zookeeper.connection.SessionHandle;
import dev.holdfast.zookeeper.connection.ZooKeeperErrors;
import dev.holdfast.zookeeper.connection.ZooKeeperOptions;
import dev.holdfast.zookeeper.layout.NodePaths;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.EnumSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import java.util.function.LongFunction;
import java.util.function.Supplier;
import org.apache.zookeeper.AsyncCallback.Create2Callback;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException.Code;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.OpResult;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooKeeper;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of one ZooKeeper session and returns futures. Requests execute in the order in
 * which they are sent. No request is sent after its deadline, so the deadline also bounds every
 * retry loop. Missing nodes and version conflicts are normal results; other errors are {@link
 * CallException}s.
 *
 * <p>Thread-safe. Futures complete on the client's event thread, or on the timer thread.
 */
public final class SessionCalls {
  /** Matches any version of a node. */
  public static final int ANY_VERSION = -1;

  private static final int PIPELINE_MAX = 128;
  private static final Set<Code> NON_ERROR_CODES =
      EnumSet.of(Code.OK, Code.NONODE, Code.NODEEXISTS, Code.BADVERSION);

  /**
   * The result of an atomic read: a list of nodes, and the data of one more node.
   *
   * @param names the child names from {@link #getWithSiblings}, or the existing paths from {@link
   *     #findExisting}
   * @param node the additional node, if it exists
   */
  public record NodeList(List<String> names, Optional<Node> node) {}

  private final SessionHandle handle;
  private final ZooKeeper zk;
  private final ZooKeeperOptions options;
  private final NodePaths paths;
  private final StoreContext context;
  private final Deadlines deadlines;
  private final ServerClock clock;
  private final FloorNode floor;
  private final ListingGuard listings = new ListingGuard(this);
  private final SharedReads<String, List<String>> childLists = new SharedReads<>();
  private final SharedReads<String, NodeList> siblingLists = new SharedReads<>();
  private final CallLimiter backgroundCalls = new CallLimiter();

  /** Wraps a connected session. */
  public SessionCalls(
      SessionHandle handle, ZooKeeperOptions options, NodePaths paths, StoreContext context) {
    this.handle = handle;
    this.zk = handle.zk();
    this.options = options;
    this.paths = paths;
    this.context = context;
    this.deadlines =
        new Deadlines(
            context,
            options.timeout(),
            Collections.min(List.of(options.timeout(), handle.sessionTimeout().dividedBy(6))),
            handle);
    this.clock = new ServerClock(context.time());
    this.floor = new FloorNode(this);
  }

  /** The connection. */
  public SessionHandle handle() {
    return handle;
  }

  /** The address options. */
  public ZooKeeperOptions options() {
    return options;
  }

  /** The paths of the node layout. */
  public NodePaths paths() {
    return paths;
  }

  /** The client's identity, clocks and timer. */
  public StoreContext context() {
    return context;
  }

  /** An estimate of the ZooKeeper leader's clock. */
  public ServerClock clock() {
    return clock;
  }

  /** The floor of the sequences. */
  public FloorNode floor() {
    return floor;
  }

  /** The session id. */
  public long session() {
    return zk.getSessionId();
  }

  /** The deadline of an operation that starts now. */
  public long deadline() {
    return context.time().nanos() + options.timeout().toNanos();
  }

  /**
   * Lets the requests of an operation time out without a test of the connection. They are
   * recognized by the deadline that they share. Applies to new requests, until the next call.
   */
  public void skipConnectionTestFor(long deadlineNanos) {
    deadlines.skipTestFor(deadlineNanos);
  }

  /**
   * Runs an operation that no caller waits for. The operation may be queued first; its deadline is
   * computed when it starts.
   */
  public <T> CompletableFuture<T> runInBackground(LongFunction<CompletableFuture<T>> operation) {
    return backgroundCalls.submit(() -> operation.apply(deadline()));
  }

  /**
   * Records a watch event as activity on the connection, so that a request does not time out while
   * its reply is queued behind a burst of events.
   */
  public void recordWatchEvent() {
    deadlines.recordActivity();
  }

  /**
   * Sends a {@code sync}, so that the connected server catches up with the ZooKeeper leader, and
   * then runs the read.
   */
  public <T> CompletableFuture<T> syncThenRead(
      long deadlineNanos, Supplier<CompletableFuture<T>> read) {
    return this.<Boolean>send(
            "/",
            deadlineNanos,
            reply -> zk.sync("/", (rc, path, ctx) -> reply.accept(rc, () -> true), null))
        .thenCompose(synced -> read.get());
  }

  /** Reads a node. */
  public CompletableFuture<Optional<Node>> get(String path, long deadlineNanos) {
    return get(path, null, deadlineNanos);
  }

  /** Reads a node and, if it exists, watches for its next change. */
  public CompletableFuture<Optional<Node>> get(
      String path, @Nullable Watcher watcher, long deadlineNanos) {
    return send(
        path,
        deadlineNanos,
        reply ->
            zk.getData(
                path,
                watcher,
                (rc, unusedPath, ctx, data, stat) ->
                    reply.accept(
                        rc,
                        () -> rc == 0 ? Optional.of(Node.of(path, data, stat)) : Optional.empty()),
                null));
  }

  /** Checks whether a node exists, and watches for its creation or next change. */
  CompletableFuture<Boolean> exists(String path, Watcher watcher, long deadlineNanos) {
    return send(
        path,
        deadlineNanos,
        reply ->
            zk.exists(
                path,
                watcher,
                (rc, unusedPath, ctx, stat) -> reply.accept(rc, () -> rc == 0),
                null));
  }

  /** Watches for the creation of a node. A failure to set the watch is ignored. */
  public void watchCreation(String path, Watcher watcher) {
    zk.exists(path, watcher, (rc, unusedPath, ctx, stat) -> {}, null);
  }

  /**
   * Removes a watch set by {@link #watchCreation}, which would otherwise last as long as the
   * session.
   */
  public void unwatchCreation(String path) {
    zk.removeAllWatches(path, Watcher.WatcherType.Data, true, (rc, unusedPath, ctx) -> {}, null);
  }

  /**
   * Reads nodes in pipelined batches, and returns those that exist, keyed by path. Each batch after
   * the first has a new deadline.
   */
  public CompletableFuture<Map<String, Node>> getAll(
      Collection<String> nodePaths, long deadlineNanos) {
    return getAll(List.copyOf(nodePaths), new ConcurrentHashMap<>(), deadlineNanos);
  }

  private CompletableFuture<Map<String, Node>> getAll(
      List<String> remaining, Map<String, Node> found, long deadlineNanos) {
    int count = Math.min(remaining.size(), PIPELINE_MAX);
    return Futures.forEach(
            remaining.subList(0, count),
            path ->
                get(path, deadlineNanos)
                    .thenAccept(read -> read.ifPresent(node -> found.put(path, node))))
        .thenCompose(done ->
            count == remaining.size()
                ? completedFuture(found)
                : getAll(remaining.subList(count, remaining.size()), found, deadline()));
  }

  /**
   * Atomically checks which of the given leaf nodes exist, and optionally reads the data of one
   * more node.
   */
  public CompletableFuture<NodeList> findExisting(
      List<String> leaves, Optional<String> dataPath, long deadlineNanos) {
    // A transaction cannot contain exists(). For a leaf node, the reply to getChildren() is just as
    // small.
    List<Op> ops = new ArrayList<>(leaves.stream().map(Op::getChildren).toList());
    dataPath.ifPresent(path -> ops.add(Op.getData(path)));
    return multi(ops, deadlineNanos)
        .thenApply(read -> {
          List<String> found = new ArrayList<>();
          for (int i = 0; i < leaves.size(); i++) {
            if (!(read.results().get(i) instanceof OpResult.ErrorResult error
                && error.getErr() == Code.NONODE.intValue())) {
              found.add(leaves.get(i));
            }
          }
          return new NodeList(
              found, dataPath.flatMap(path -> nodeOf(path, read.results().get(leaves.size()))));
        });
  }

  private static Optional<Node> nodeOf(String path, OpResult result) {
    return result instanceof OpResult.GetDataResult data
        ? Optional.of(Node.of(path, data.getData(), data.getStat()))
        : Optional.empty();
  }

  /** Counts children; 0 if the node is missing. */
  public CompletableFuture<Integer> countChildren(String path, long deadlineNanos) {
    return send(
        path,
        deadlineNanos,
        reply ->
            zk.exists(
                path,
                false,
                (rc, unusedPath, ctx, stat) ->
                    reply.accept(rc, () -> rc == 0 ? stat.getNumChildren() : 0),
                null));
  }

  /** Lists children; empty if the node is missing. */
  public CompletableFuture<List<String>> children(String path, long deadlineNanos) {
    return list(
        childLists,
        path,
        deadlineNanos,
        reply ->
            zk.getChildren(
                path,
                false,
                (rc, unusedPath, ctx, names) ->
                    reply.accept(rc, () -> rc == 0 ? List.copyOf(names) : List.of()),
                null));
  }

  /**
   * Atomically reads a node and lists its parent. Concurrent calls for the same parent share one
   * request, so they must name the same node.
   */
  public CompletableFuture<NodeList> getWithSiblings(String path, long deadlineNanos) {
    String parent = NodePaths.parent(path);
    return list(
        siblingLists,
        parent,
        deadlineNanos,
        reply ->
            zk.multi(
                List.of(Op.getChildren(parent), Op.getData(path)),
                (rc, unusedPath, ctx, results) ->
                    reply.accept(
                        rc,
                        () ->
                            new NodeList(
                                results.get(0) instanceof OpResult.GetChildrenResult listed
                                    ? List.copyOf(listed.getChildren())
                                    : List.of(),
                                nodeOf(path, results.get(1)))),
                null));
  }

  /**
   * Shares one listing request between concurrent callers. Each caller has a deadline, but the
   * shared request stays pending until its reply arrives or the connection is lost. Retries
   * therefore cannot pile up large replies on a slow link.
   */
  private <T> CompletableFuture<T> list(
      SharedReads<String, T> shared, String path, long deadlineNanos, Consumer<Reply<T>> request) {
    Supplier<CompletableFuture<T>> withoutDeadline =
        () -> {
          Reply<T> reply = new Reply<>(path);
          request.accept(reply);
          return reply.future;
        };
    return send(
        path,
        deadlineNanos,
        reply ->
            reply.completeFrom(
                shared.read(path, () -> listings.list(path, deadline(), withoutDeadline))));
  }

  /** Searches this session's ephemeral nodes by path prefix, and returns the name of a match. */
  public CompletableFuture<Optional<String>> findEphemeral(String prefix, long deadlineNanos) {
    CompletableFuture<Optional<String>> absolute =
        queryEphemeral(options.chroot() + prefix, deadlineNanos);
    // Unlike the Apache client's other methods, getEphemerals() does not prepend the chroot. A
    // later version might, so both forms are queried.
    return options.chroot().isEmpty()
        ? absolute
        : absolute.thenCombine(
            queryEphemeral(prefix, deadlineNanos), (first, second) -> first.or(() -> second));
  }

  private CompletableFuture<Optional<String>> queryEphemeral(String prefix, long deadlineNanos) {
    return send(
        prefix,
        deadlineNanos,
        reply ->
            zk.getEphemerals(
                prefix,
                (rc, ctx, owned) ->
                    reply.accept(rc, () -> owned.stream().findFirst().map(NodePaths::name)),
                null));
  }

  /** Creates an ephemeral sequential node; empty if its parent is missing. */
  public CompletableFuture<Optional<Node>> createSequential(
      String prefix, String text, long deadlineNanos) {
    byte[] data = text.getBytes(UTF_8);
    return send(
        prefix,
        deadlineNanos,
        reply -> {
          Create2Callback callback =
              (rc, unusedPath, ctx, path, stat) ->
                  reply.accept(
                      rc,
                      () -> rc == 0 ? Optional.of(new Node(path, text, stat)) : Optional.empty());
          zk.create(prefix, data, handle.acl(), CreateMode.EPHEMERAL_SEQUENTIAL, callback, null);
        });
  }

  /** Deletes a node; false if it is missing or has another version. */
  public CompletableFuture<Boolean> delete(String path, int version, long deadlineNanos) {
    return send(
        path,
        deadlineNanos,
        reply ->
            zk.delete(
                path, version, (rc, unusedPath, ctx) -> reply.accept(rc, () -> rc == 0), null));
  }

  /** Runs a transaction. */
  public CompletableFuture<MultiResult> multi(List<Op> ops, long deadlineNanos) {
    return send(
        ops.get(0).getPath(),
        deadlineNanos,
        reply ->
            zk.multi(
                ops,
                (rc, path, ctx, results) -> reply.accept(rc, () -> result(rc, results)),
                null));
  }

  private MultiResult result(int rc, List<OpResult> results) {
    if (results.get(results.size() - 1) instanceof OpResult.SetDataResult written) {
      clock.observe(written.getStat());
    }
    return new MultiResult(Code.get(rc), results);
  }

  /**
   * Runs a transaction whose first operation creates a node. Missing ancestors are created as
   * containers in the same transaction, because ZooKeeper would never remove a container that was
   * created alone and then got no child.
   */
  public CompletableFuture<MultiResult> multiWithParents(List<Op> ops, long deadlineNanos) {
    return multiWithParents(ops, 0, deadlineNanos);
  }

  private CompletableFuture<MultiResult> multiWithParents(
      List<Op> ops, int addedParents, long deadlineNanos) {
    return multi(ops, deadlineNanos)
        .thenCompose(result -> {
          if (result.failedOpIndex() == 0 && result.code() == Code.NONODE) {
            String parent = NodePaths.parent(ops.get(0).getPath());
            if (parent.isEmpty()) {
              throw CallException.refused(
                  "the chroot " + options.chroot() + " no longer exists; create it again");
            }
            List<Op> extended = new ArrayList<>(ops);
            extended.add(0, create(parent, "", CreateMode.CONTAINER));
            return multiWithParents(extended, addedParents + 1, deadlineNanos);
          }
          // If an added parent could not be created, it exists by now, so retry without it.
          return result.failedOpIndex() == 0 && addedParents > 0
              ? multiWithParents(ops.subList(1, ops.size()), addedParents - 1, deadlineNanos)
              : completedFuture(
                  new MultiResult(
                      result.code(), result.results().subList(addedParents, ops.size())));
        });
  }

  /** The operation that creates a node with the configured ACL. */
  public Op create(String path, String text, CreateMode mode) {
    return Op.create(path, text.getBytes(UTF_8), handle.acl(), mode);
  }

  /** The operation that replaces a node's data. */
  public static Op set(String path, String text, int version) {
    return Op.setData(path, text.getBytes(UTF_8), version);
  }

  /**
   * The operation that writes empty data to a node. Its result carries the transaction's zxid and
   * time, and the node's child count.
   */
  public static Op touch(String path) {
    return set(path, "", ANY_VERSION);
  }

  /** Creates the exception for a child list that would not fit into one reply. */
  public CallException tooManyChildren(String path, int children) {
    return CallException.refused(
        "%s has %s children, too many for a reply of %s bytes (jute.maxbuffer); delete unrelated nodes or raise the limit"
            .formatted(path, children, options.maxBuffer()));
  }

  /** Whether a failure means that the session can no longer be used. */
  public static boolean isSessionGone(Throwable failure) {
    return Futures.cause(failure) instanceof CallException call
        && (call.code == Code.SESSIONEXPIRED || call.code == Code.AUTHFAILED);
  }

  /** Converts a failure into an exception of the API. */
  public HoldfastException translate(Throwable failure, String lockName) {
    Throwable cause = Futures.cause(failure);
    if (cause instanceof CallException call) {
      return call.code == null
          ? errors().refused(call.detail, lockName)
          : errors().of(call.code, call.detail, lockName);
    }
    return errors().of(cause, lockName);
  }

  /** Builds exceptions that name this store. */
  public ZooKeeperErrors errors() {
    return new ZooKeeperErrors(options);
  }

  private <T> CompletableFuture<T> send(
      String path, long deadlineNanos, Consumer<Reply<T>> request) {
    if (deadlines.isOverdue(deadlineNanos)) {
      return failedFuture(new CallException(Code.OPERATIONTIMEOUT, path));
    }
    Reply<T> reply = new Reply<>(path);
    deadlines.add(reply.future, path, deadlineNanos);
    request.accept(reply);
    return reply.future;
  }

  private final class Reply<T> {
    final CompletableFuture<T> future = new CompletableFuture<>();
    private final String path;

    Reply(String path) {
      this.path = path;
    }

    void completeFrom(CompletableFuture<T> source) {
      Futures.forward(
          () -> source.whenComplete((value, failure) -> deadlines.remove(future)), future);
    }

    void accept(int rc, Supplier<T> value) {
      Code code = Code.get(rc);
      if (NON_ERROR_CODES.contains(code)) {
        deadlines.recordActivity();
        T result = value.get();
        // Removed before the future completes, because the caller may send its next request
        // immediately.
        deadlines.remove(future);
        future.complete(result);
      } else {
        deadlines.remove(future);
        if (code == Code.CONNECTIONLOSS) {
          handle.onConnectionLoss();
        }
        future.completeExceptionally(new CallException(code, path));
      }
    }
  }
}
