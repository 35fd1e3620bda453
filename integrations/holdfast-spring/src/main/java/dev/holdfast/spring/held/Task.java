package dev.holdfast.spring.held;

import dev.holdfast.spring.fence.FencedLease;
import dev.holdfast.spring.support.Libraries;
import java.util.HashSet;
import java.util.Set;
import java.util.function.BooleanSupplier;
import org.jspecify.annotations.Nullable;
import org.springframework.web.context.request.RequestAttributes;
import org.springframework.web.context.request.RequestContextHolder;

/**
 * A unit of work that Spring runs on a pooled thread, such as a request or a scheduled job. Its end
 * shows that the code which took the remaining holds is gone. Confined to that thread. This class
 * loads without spring-web.
 */
public final class Task implements AutoCloseable {
  private static final ThreadLocal<@Nullable Task> CURRENT = new ThreadLocal<>();

  private static final int MAX_POLLED = 10_000;
  private static final boolean SPRING_WEB_PRESENT =
      Libraries.hasClass("org.springframework.web.context.request.RequestContextHolder");

  /** Has the valid fenced holds of ended tasks. A later run of the same job may still use them. */
  static final Object THREAD = new Object();

  private final @Nullable Task outer = CURRENT.get();

  /** The same object for all runs of a scheduled job; null for another task. */
  final @Nullable Object job;

  /** Whether it has taken or queried a fenced lock, and so does not just remember one. */
  boolean usesLocks;

  /** The locks for which it has asked outside its own holds. */
  final Set<LockId> polled = new HashSet<>(0);

  /** Whether a job's run has ended without an exception. */
  public boolean returned;

  /** That of a lost lock on which it may rely. It rejects every statement. */
  private @Nullable FencedLease lostFence;

  /** Begins the task. */
  public Task(@Nullable Object job) {
    this.job = job;
    endInheritedHolds();
    lostFence = outer == null ? new LostHolds(ThreadLocks.current()).resumeFenceFor(job) : null;
    CURRENT.set(this);
  }

  /** Called before a method of a lock. The condition tells whether that concerns a fenced hold. */
  static void beforeUse(BooleanSupplier isFenced) {
    Task task = CURRENT.get();
    if (task != null && !task.usesLocks && isFenced.getAsBoolean()) {
      task.usesLocks = true;
      task.endLostFence();
      ThreadLocks.current().lostByJobs.remove(task.job);
    }
  }

  /** Called when code asks whether it holds locks that it has not taken in this task. */
  static void onPoll(LockNames names) {
    Task task = CURRENT.get();
    if (task != null && task.job != null && task.polled.size() < MAX_POLLED) {
      names.names().forEach(name -> task.polled.add(names.id(name)));
    }
  }

  private void endLostFence() {
    FencedLease fence = lostFence;
    lostFence = null;
    if (fence != null && fence.tryEnd(() -> LostHolds.quietly(fence::end))) {
      LostHolds.quietly(fence::end);
    }
  }

  /** Identifies the thread's task or web request; null if it runs neither. */
  static @Nullable Object current() {
    // Tasks on other threads may share a request. Their holds are not in this thread's table.
    Task task = CURRENT.get();
    RequestAttributes request =
        task == null && SPRING_WEB_PRESENT ? RequestContextHolder.getRequestAttributes() : null;
    if (request == null) {
      return task;
    }
    // No hook precedes the thread's next request, which a hold that is lost meanwhile would fail.
    Runnable end = () -> new LostHolds(ThreadLocks.current()).endTask(request, /* running= */ null);
    request.registerDestructionCallback(Task.class.getName(), end, RequestAttributes.SCOPE_REQUEST);
    return request;
  }

  @Override
  public void close() {
    CURRENT.set(outer);
    endLostFence();
    // An elector whose run has failed, as in an outage, may have kept its old answer.
    if (returned && !ThreadLocks.current().lostByJobs.containsKey(job)) {
      ThreadLocks.current().lostByElectors.remove(job);
    }
    endInheritedHolds();
    new LostHolds(ThreadLocks.current()).endTask(this, this);
  }

  /** Ends those that are lost, unless an enclosing task may be using them. */
  private void endInheritedHolds() {
    if (outer == null) {
      new LostHolds(ThreadLocks.current()).endTask(THREAD, this);
    }
  }
}
