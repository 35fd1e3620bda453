package dev.holdfast.engine.partition;

import dev.holdfast.PartitionStatus;
import dev.holdfast.engine.session.ClosingTasks;
import java.util.List;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/** The members that one client runs, which end with it. Thread-safe; no method blocks. */
public final class Members {

  // Needs no lock: add() inserts before it reads the flag, and drain() sets it before iterating.
  private final Set<Member> running = ConcurrentHashMap.newKeySet();
  private volatile boolean draining;

  /** Creates an empty set, whose members are aborted by the client's closing tasks. */
  public Members(ClosingTasks closingTasks) {
    closingTasks.add(() -> {
      draining = true;
      running.forEach(Member::abort);
    });
  }

  /** Returns false if the client is shutting down or closed; the member must not start then. */
  boolean add(Member member) {
    running.add(member);
    var _ = member.left().thenRun(() -> running.remove(member));
    if (draining) {
      member.abort();
      return false;
    }
    return true;
  }

  /** Makes all members leave their groups, because the client is shutting down. */
  public void drain() {
    draining = true;
    running.forEach(Member::drain);
  }

  /**
   * The member locks whose entries stay until one of these threads has returned from its worker.
   */
  public Set<String> memberLocksOfWorkers(Set<Thread> threads) {
    return running.stream()
        .filter(member -> member.hasWorkerOn(threads::contains))
        .map(Member::memberLock)
        .collect(Collectors.toSet());
  }

  /** The status of each member that has not left. */
  public List<PartitionStatus> status() {
    return running.stream().map(Member::status).toList();
  }
}
