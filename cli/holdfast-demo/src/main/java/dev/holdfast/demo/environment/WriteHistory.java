package dev.holdfast.demo.environment;

import java.util.List;

/**
 * The writes that the database has committed. Each write increments the value that its writer read,
 * so the number of writes minus the final value is the number of lost updates.
 *
 * @param writes the writes in commit order
 * @param finalValue the counter after the last write
 */
public record WriteHistory(List<Write> writes, long finalValue) {

  /**
   * One committed write.
   *
   * @param number its sequence number
   * @param worker the writer's name
   * @param token the writer's fencing token; 0 for none
   * @param readValue the value that the worker had read
   * @param writtenValue the value that it wrote
   */
  public record Write(long number, String worker, long token, long readValue, long writtenValue) {}

  /** Copies the list. */
  public WriteHistory {
    writes = List.copyOf(writes);
  }

  /** How many updates were lost. */
  public long lostUpdates() {
    return writes.size() - finalValue;
  }

  /** Whether a write overwrote an update that its writer had not read. */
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

  /** Whether tokens never decreased from one write to the next. */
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
