package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.ClockStepWindow;
import dev.holdfast.testing.history.ForcedSessionEnd;
import java.util.List;
import java.util.Set;

/** The servers of the store under test, and their faults. Not thread-safe. */
interface StoreServers extends AutoCloseable {

  /** Creates a proxy network for one worker. */
  ProxyNetwork createNetwork();

  /** The direct address, which bypasses the proxies. */
  String uri();

  /** Store-specific address options, each starting with {@code &}. */
  default String addressOptions() {
    return "";
  }

  /** The faults that apply in addition to {@link FaultKind#common}. */
  Set<FaultKind> faults();

  /** Adds the steps of a slow client, or of a server fault while {@link #isHealthy}. */
  void addFaultSteps(FaultParameters params, FaultSequence fault);

  /** Adds the steps that precede those of a {@link FaultKind#LOSSY_FAILOVER}. */
  default void stallReplication(FaultParameters params, FaultSequence fault) {
    throw params.unsupported();
  }

  /** Whether the servers have recovered from the last fault. */
  default boolean isHealthy() {
    return true;
  }

  /** Whether a server fault may begin while another is in progress. */
  default boolean faultsMayOverlap() {
    return false;
  }

  /** The sessions that were terminated externally. */
  default List<ForcedSessionEnd> forcedSessionEnds() {
    return List.of();
  }

  /** The periods in which a jump of a server's clock may have expired leases early. */
  default List<ClockStepWindow> clockStepWindows() {
    return List.of();
  }

  /** The lock keys that remain although no lock is held or requested. */
  List<String> leftovers();

  @Override
  void close();
}
