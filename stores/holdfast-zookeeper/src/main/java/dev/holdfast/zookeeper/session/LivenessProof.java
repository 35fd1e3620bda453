package dev.holdfast.zookeeper.session;

import dev.holdfast.spi.TimeSource;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.concurrent.TimeUnit;

/**
 * Computes the latest time at which the leader is known to have restarted a session's timeout.
 *
 * <p>A committed write proves that the session is alive, but does not extend it: a follower reports
 * its clients' activity only when the leader pings it, every half tick. A session timeout is at
 * least two ticks, so the leader pings at least once per quarter of the timeout.
 *
 * <p>A renewal is a sync followed by a write, on the FIFO connection between follower and leader
 * that also carries the pings. The sync returns after the follower has responded to all earlier
 * pings, and the write commits after the leader has received those responses. A renewal therefore
 * proves that the leader knows of all requests that completed at least a quarter of the timeout
 * before the renewal began. A reconnect restarts the timeout at the leader directly.
 *
 * <p>Called on the event thread and the timer thread; the monitor guards all state.
 */
final class LivenessProof {
  private record CommittedWrite(long sentNanos, long repliedNanos, long repliedWallMillis) {}

  private final TimeSource time;
  private final long timeoutNanos;
  private final Deque<CommittedWrite> notYetKnownToLeader = new ArrayDeque<>();
  private long provenNanos;
  private long connectionOpenedAfterNanos;

  LivenessProof(TimeSource time, Duration timeout, long openedNanos) {
    this.time = time;
    this.timeoutNanos = timeout.toNanos();
    this.provenNanos = openedNanos;
    this.connectionOpenedAfterNanos = openedNanos;
  }

  /**
   * Whether a zxid (transaction ID) comes from a standalone server, which expires sessions itself.
   * The upper 32 bits are the leader epoch, which is 0 only on standalone servers.
   */
  static boolean isStandalone(long zxid) {
    return zxid >>> 32 == 0;
  }

  /** Any later write uses a connection that was opened after the returned time. */
  synchronized long connectionOpenedAfterNanos() {
    return connectionOpenedAfterNanos;
  }

  /**
   * Records that a request failed with a connection loss. The next connection is therefore opened
   * after that request was sent.
   */
  synchronized void recordConnectionLoss(long sentNanos) {
    connectionOpenedAfterNanos = later(connectionOpenedAfterNanos, sentNanos);
  }

  /**
   * Records a committed write. {@code connectedAfterNanos} is the value of {@link
   * #connectionOpenedAfterNanos} from before the write was sent.
   */
  synchronized void recordCommit(long sentNanos, long connectedAfterNanos, long zxid) {
    if (isStandalone(zxid)) {
      provenNanos = later(provenNanos, sentNanos);
      return;
    }
    provenNanos = later(provenNanos, connectedAfterNanos);
    CommittedWrite now = new CommittedWrite(sentNanos, time.nanos(), time.wallMillis());
    while (!notYetKnownToLeader.isEmpty()
        && sentNanos - notYetKnownToLeader.getFirst().repliedNanos() >= timeoutNanos / 4) {
      CommittedWrite knownToLeader = notYetKnownToLeader.removeFirst();
      if (!suspendedBetween(knownToLeader, now)) {
        provenNanos = later(provenNanos, knownToLeader.sentNanos());
      }
    }
    notYetKnownToLeader.addLast(now);
  }

  /**
   * Whether the machine was suspended between two writes. The monotonic clock stops during a
   * suspend, so the earlier write would appear more recent than it is.
   */
  private boolean suspendedBetween(CommittedWrite first, CommittedWrite second) {
    long wallNanos =
        TimeUnit.MILLISECONDS.toNanos(second.repliedWallMillis() - first.repliedWallMillis());
    return wallNanos - (second.repliedNanos() - first.repliedNanos()) > timeoutNanos / 20;
  }

  synchronized long provenNanos() {
    return provenNanos;
  }

  private static long later(long first, long second) {
    return second - first > 0 ? second : first;
  }
}
