package dev.holdfast.guard.fence.statement;

import java.sql.SQLException;
import org.jspecify.annotations.Nullable;

/** A call to the driver. */
@FunctionalInterface
public interface Execution {
  @Nullable Object run() throws SQLException;
}
