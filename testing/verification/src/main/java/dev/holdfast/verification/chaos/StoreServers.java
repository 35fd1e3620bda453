package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.ClockStepWindow;
import dev.holdfast.testing.history.ForcedSessionEnd;
import java.util.List;
import java.util.Set;

/** The servers that keep the locks of a run, and what can be done to them. For one thread. */
interface StoreServers extends AutoCloseable {

  /** Makes a network for one worker. */
  ProxyNetwork createNetwork();

  /** The address for a client that is to see no faults of a network. */
  String uri();

  /** What every address needs beside the usual, beginning with {@code &}. */
  default String addressOptions() {
    return "";
  }

  /** The faults that apply in addition to {@link FaultKind#common}. */
  Set<FaultKind> faults();

  /** Adds the steps of a server fault. It is called only while {@link #isHealthy}. */
  void plan(FaultParameters params, FaultSequence fault);

  /** Whether the servers have recovered from the last fault. */
  default boolean isHealthy() {
    return true;
  }

  /** Whether a server fault may begin while another is in progress. */
  default boolean faultsMayOverlap() {
    return false;
  }

  /** The sessions that were ended by force. */
  default List<ForcedSessionEnd> forcedSessionEnds() {
    return List.of();
  }

  /** When locks may have been given to others under their holders. */
  default List<ClockStepWindow> clockStepWindows() {
    return List.of();
  }

  /** What is kept for locks although nobody has or wants one. */
  List<String> leftovers();

  @Override
  void close();
}
