package dev.holdfast.cli.report;

import java.text.MessageFormat;
import java.util.ResourceBundle;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Forwards log messages to {@link Notices}, which prints them on standard error. Thread-safe. */
final class NoticeLogger implements System.Logger {

  /** The loggers of events that {@code run} and {@code release} report in their own words. */
  private static final Set<String> REPORTED_BY_COMMANDS =
      Set.of(
          "dev.holdfast.lease.lost",
          "dev.holdfast.lease.overrun",
          "dev.holdfast.engine.admin.RevokeOperation");

  /** The loggers whose warnings a cron job must show, although it runs with {@code --quiet}. */
  private static final Set<String> NEVER_QUIET =
      Set.of(
          "dev.holdfast.redis.grace.MissingOptionWarning", "dev.holdfast.store.support.PauseWait");

  private final String name;

  NoticeLogger(String name) {
    this.name = name;
  }

  @Override
  public String getName() {
    return name;
  }

  @Override
  public boolean isLoggable(Level level) {
    if (REPORTED_BY_COMMANDS.contains(name)) {
      return false;
    }
    // The JDK's own loggers are relevant to the user only for warnings and errors.
    Level threshold =
        name.startsWith("dev.holdfast") ? NoticeLoggerFinder.minimumLevel() : Level.WARNING;
    return level.compareTo(threshold) >= 0 && level != Level.OFF;
  }

  @Override
  public void log(
      Level level,
      @Nullable ResourceBundle bundle,
      @Nullable String message,
      @Nullable Throwable thrown) {
    if (isLoggable(level)) {
      String text = String.valueOf(message);
      print(level, thrown == null ? text : text + " (" + thrown + ")");
    }
  }

  @Override
  public void log(
      Level level,
      @Nullable ResourceBundle bundle,
      @Nullable String format,
      @Nullable Object... parameters) {
    if (isLoggable(level)) {
      String text = String.valueOf(format);
      boolean hasNoParameters = parameters == null || parameters.length == 0;
      print(level, hasNoParameters ? text : MessageFormat.format(text, parameters));
    }
  }

  private void print(Level level, String text) {
    if (NEVER_QUIET.contains(name)) {
      NoticeLoggerFinder.notices().exclusionWarning(text);
    } else {
      NoticeLoggerFinder.notices().log(level, text);
    }
  }
}
