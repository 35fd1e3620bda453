package dev.holdfast.cli.report;

import dev.holdfast.LockView;
import dev.holdfast.LossReason;
import java.io.PrintStream;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.BooleanSupplier;

/**
 * Machine-readable notices: one JSON line per event. The verbosity filters only log messages.
 * Fencing tokens are strings, because JSON numbers lose digits above 2^53.
 */
public final class JsonNotices implements Notices {

  private final PrintStream out;
  private final Verbosity verbosity;

  public JsonNotices(PrintStream out, Verbosity verbosity) {
    this.out = out;
    this.verbosity = verbosity;
  }

  private void emit(String event, Map<String, ?> fields) {
    Map<String, Object> line = new LinkedHashMap<>();
    line.put("event", event);
    line.put("time", Instant.now().toString());
    fields.forEach((name, value) ->
        line.put(name, value instanceof String text ? Printable.maskPasswords(text) : value));
    out.print(JsonLine.of(line) + "\n");
    out.flush();
  }

  private static Map<String, Object> fields(Object... namesAndValues) {
    Map<String, Object> fields = new LinkedHashMap<>();
    for (int i = 0; i < namesAndValues.length; i += 2) {
      fields.put((String) namesAndValues[i], namesAndValues[i + 1]);
    }
    return fields;
  }

  @Override
  public void embeddedServer(String address, boolean startedHere, BooleanSupplier bundled) {
    emit("embedded-server", fields("store", address, "startedHere", startedHere));
  }

  @Override
  public void waiting(String lock, Duration waited, Optional<LockView> view, OptionalInt position) {
    Map<String, Object> fields = fields("lock", lock, "waitedMillis", waited.toMillis());
    view.ifPresent(lockView -> {
      fields.put("holders", lockView.holders().stream().map(ViewJson::holder).toList());
      fields.put("queueLength", lockView.queue().size());
    });
    position.ifPresent(number -> fields.put("place", number));
    emit("waiting", fields);
  }

  @Override
  public void acquired(String lock, long fencingToken, String store, Duration waited) {
    emit(
        "acquired",
        fields(
            "lock",
            lock,
            "token",
            Long.toString(fencingToken),
            "store",
            store,
            "waitedMillis",
            waited.toMillis()));
  }

  @Override
  public void lockLostOrExpiring(String lock, Optional<LossReason> reason, Duration killIn) {
    String value = reason.map(JsonNotices::reasonText).orElse("its validity is nearly over");
    emit("lost", fields("lock", lock, "reason", value, "killInMillis", killIn.toMillis()));
  }

  /** Scripts match these values, so they must not be reworded. */
  private static String reasonText(LossReason reason) {
    return switch (reason) {
      case EXPIRED -> "its validity ran out";
      // The store reported that the lease no longer exists.
      case STORE_SAID -> "the store knows nothing of it any more";
      case TAKEN -> "another client holds it";
      case REVOKED -> "an operator has taken it away";
      case REVOKED_BY_FORCE -> "an operator has taken it away by force";
    };
  }

  @Override
  public void commandEnded(String lock, int exitCode) {
    emit("command-ended", fields("lock", lock, "exitCode", exitCode));
  }

  @Override
  public void released(String lock) {
    emit("released", fields("lock", lock));
  }

  @Override
  public void releaseUnknown(String lock, String message) {
    emit("release-unknown", fields("lock", lock, "message", message));
  }

  @Override
  public void failed(String lock, int exitCode, String message) {
    emit("failed", fields("lock", lock, "exitCode", exitCode, "message", message));
  }

  @Override
  public void log(System.Logger.Level level, String message) {
    List<System.Logger.Level> alwaysLogged =
        List.of(System.Logger.Level.ERROR, System.Logger.Level.WARNING);
    if (alwaysLogged.contains(level) || verbosity == Verbosity.VERBOSE) {
      emit("log", fields("level", level.getName(), "message", message));
    }
  }
}
