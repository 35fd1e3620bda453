package dev.holdfast.demo.environment;

import java.util.List;

/**
 * What the database has seen: every write adds one to what its writer had read, so that what is
 * missing in the end was lost.
 *
 * @param writes in the order of their commits
 * @param finalValue of the counter in the end
 */
public record WriteHistory(List<Write> writes, long finalValue) {

  /**
   * A write.
   *
   * @param number in the order of all
   * @param worker who wrote
   * @param token under which; 0 for none
   * @param readValue the amount that the worker had read
   * @param writtenValue the amount that it wrote
   */
  public record Write(long number, String worker, long token, long readValue, long writtenValue) {}

  /** Copies. */
  public WriteHistory {
    writes = List.copyOf(writes);
  }

  /** How many updates were lost. */
  public long lostUpdates() {
    return writes.size() - finalValue;
  }

  /** Whether a write went over one that its writer did not know of. */
  public boolean isStaleWrite(long number) {
    long previous = 0;
    for (Write write : writes) {
      if (write.number() == number) {
        return write.readValue() != previous;
      }
      previous = write.writtenValue();
    }
    return false;
  }

  /** Whether tokens never fell from one write to the next. */
  public boolean tokensAreMonotonic() {
    long highest = 0;
    for (Write write : writes) {
      if (write.token() < highest) {
        return false;
      }
      highest = write.token();
    }
    return true;
  }
}
