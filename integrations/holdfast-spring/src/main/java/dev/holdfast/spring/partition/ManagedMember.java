package dev.holdfast.spring.partition;

import dev.holdfast.Partition;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionStatus;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.spring.shutdown.GuardedCalls.RunningCall;
import dev.holdfast.store.support.Blocking;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * The application's handle of a group. It has a member of the client for each time that the context
 * runs. Thread-safe; the monitor is never held during a call of the client.
 */
public final class ManagedMember implements Partitions {

  private enum State {
    NEW,
    JOINED,
    STOPPED,
    CLOSED
  }

  private final PartitionMembers members;
  private final Supplier<PartitionGroup> group;
  private final PartitionWorker worker;
  private final Partitions idle;

  /** Completes on any thread, when this member is closed and has left, or is abandoned. */
  final CompletableFuture<Boolean> ended = new CompletableFuture<>();

  // Both are written under this object's monitor.
  private volatile State state = State.NEW;

  /** The client's latest member. Incomplete while it joins, and never fails. */
  private volatile CompletableFuture<Partitions> latest;

  public ManagedMember(
      PartitionMembers members,
      Supplier<PartitionGroup> group,
      PartitionWorker worker,
      Partitions idle) {
    this.members = members;
    this.group = group;
    this.worker = worker;
    this.idle = idle;
    this.latest = CompletableFuture.completedFuture(idle);
  }

  /** Joins unless it has joined, or the application does not run. A failure closes this member. */
  void joinIfDue() {
    CompletableFuture<Partitions> joining = new CompletableFuture<>();
    boolean first;
    synchronized (this) {
      // Under the monitor, so that a concurrent stop either prevents this join or finds it.
      if (state == State.JOINED || state == State.CLOSED || !members.admitsWork()) {
        return;
      }
      first = state == State.NEW;
      state = State.JOINED;
      latest = joining;
    }
    try {
      if (first) {
        keepJvmAlive();
      }
      joining.complete(group.get().start(this::work));
    } catch (RuntimeException | Error failure) {
      joining.complete(idle);
      var _ = closeAsync();
      throw failure;
    }
  }

  /** The client's threads are daemons, and the workers may be all that the application does. */
  private void keepJvmAlive() {
    Thread.ofPlatform()
        .name("holdfast-keep-alive")
        .daemon(false)
        .inheritInheritableThreadLocals(false)
        .start(() -> Blocking.join(ended));
  }

  /** Runs on a worker's thread, as a call that a shutdown waits for. */
  private void work(Partition partition) throws Exception {
    RunningCall running = members.calls.begin(/* synchronous= */ true);
    try {
      // Read after the registration, so that a shutdown either prevents this call or finds it.
      if (state == State.JOINED) {
        worker.run(partition);
      }
    } finally {
      members.calls.end(running);
    }
  }

  /** Begins to leave, until the next {@link #joinIfDue}. Never blocks. */
  void stop() {
    CompletableFuture<Partitions> leaving;
    synchronized (this) {
      if (state != State.JOINED) {
        return;
      }
      state = State.STOPPED;
      leaving = latest;
    }
    var _ = leaving.thenCompose(Partitions::closeAsync);
  }

  /** Closes this member, and lets the JVM exit even if a worker is still running. */
  void abandon() {
    var _ = closeAsync();
    ended.complete(true);
  }

  @Override
  public PartitionStatus status() {
    return latest.getNow(idle).status();
  }

  @Override
  public void close() {
    var _ = closeAsync();
    // Spring closes a member that is a bean. A second wait would exceed the shutdown timeout.
    if (!members.hasAwaitedWorkers()) {
      // The client bounds the time to join.
      Blocking.join(latest).close();
    }
  }

  @Override
  public CompletableFuture<Void> closeAsync() {
    synchronized (this) {
      state = State.CLOSED;
    }
    CompletableFuture<Void> left = latest.thenCompose(Partitions::closeAsync);
    var _ = left.whenComplete((done, failure) -> ended.complete(true));
    return left.copy();
  }

  @Override
  public String toString() {
    return latest.getNow(idle).toString();
  }
}
