package dev.holdfast.verification.chaos;

import dev.holdfast.testing.history.Doubt;
import dev.holdfast.testing.history.ForcedEnd;
import java.util.List;
import java.util.Set;

/** The servers that keep the locks of a run, and what can be done to them. For one thread. */
interface Servers extends AutoCloseable {

  /** Makes a network for one worker. */
  Network network();

  /** The address for a client that is to see no faults of a network. */
  String uri();

  /** What every address needs beside the usual, beginning with {@code &}. */
  default String options() {
    return "";
  }

  /** The faults that apply in addition to {@link Mischief#common}. */
  Set<Mischief> faults();

  /** Adds the steps of a server fault. It is called only while {@link #isHealthy}. */
  void plan(Draw draw, Fault fault);

  /** Whether the servers have recovered from the last fault. */
  default boolean isHealthy() {
    return true;
  }

  /** Whether a server fault may begin while another is in progress. */
  default boolean faultsMayOverlap() {
    return false;
  }

  /** The sessions that were ended by force. */
  default List<ForcedEnd> forced() {
    return List.of();
  }

  /** When locks may have been given to others under their holders. */
  default List<Doubt> doubts() {
    return List.of();
  }

  /** What is kept for locks although nobody has or wants one. */
  List<String> leftovers();

  @Override
  void close();
}
