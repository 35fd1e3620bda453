package dev.holdfast.jdbc.commit;

import dev.holdfast.jdbc.state.Cleanup;
import dev.holdfast.jdbc.state.Draft;
import dev.holdfast.jdbc.state.RowKey;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A rule to apply to one row.
 *
 * @param session the session whose liveness the rule may check; null for none
 * @param rule computes the answer and edits the draft. It runs on the committer's thread, once per
 *     attempt, and must have no other effect.
 */
public record Change<T>(RowKey key, @Nullable String session, Mode mode, Function<Draft, T> rule) {

  /** What a rule needs. */
  public enum Mode {
    /** Never writes, and sees expired sessions as dead. */
    READ_ONLY,
    /** Needs a reading of the server's clock that was taken after the call began. */
    NEEDS_SERVER_TIME,
    /** May be applied to the cached row, which the write then confirms. */
    MAY_USE_CACHE
  }

  /** Removes a row's ended entries, and grants what they have freed. */
  public static Change<Boolean> cleanup(RowKey key) {
    return new Change<>(key, null, Mode.NEEDS_SERVER_TIME, Cleanup::apply);
  }
}
