package dev.holdfast.jdbc.table;

import dev.holdfast.jdbc.state.Row;
import dev.holdfast.jdbc.state.RowKey;
import java.util.Arrays;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rows, sessions and server clock that a single statement has read.
 *
 * @param rows the requested rows that exist
 * @param sessionExpiries the expiry of each requested session; 0 if its row is absent
 * @param clock the server's time in microseconds
 * @param server the {@linkplain Dialect#serverNumber number} of the server that has answered
 */
public record Snapshot(
    Map<RowKey, StoredRow> rows, Map<String, Long> sessionExpiries, long clock, long server) {

  /** An unparsed row. Its state is null if the caller has this version cached. */
  @SuppressWarnings("ArrayRecordComponent") // Never compared or modified.
  public record StoredRow(long version, long fence, byte @Nullable [] state) {

    StoredRow withoutPartialLine() {
      byte[] bytes = Objects.requireNonNull(state);
      int end = bytes.length;
      while (end > 0 && bytes[end - 1] != '\n') {
        end--;
      }
      return new StoredRow(version, fence, Arrays.copyOf(bytes, end));
    }
  }

  /**
   * Parses a row that was read without cached versions.
   *
   * @throws dev.holdfast.jdbc.state.RefusedChangeException if its format is unknown
   */
  public Row row(RowKey key) {
    return row(key, Row.absent(key));
  }

  /**
   * Parses a row, or returns the cached one if it is current.
   *
   * @throws dev.holdfast.jdbc.state.RefusedChangeException if its format is unknown
   */
  public Row row(RowKey key, Row cached) {
    StoredRow stored = rows.get(key);
    if (stored == null) {
      return Row.absent(key);
    }
    if (stored.state() == null) {
      return cached;
    }
    return Row.parse(key, stored.version(), stored.fence(), stored.state());
  }
}
