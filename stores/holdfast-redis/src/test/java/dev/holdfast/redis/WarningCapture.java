package dev.holdfast.redis;

import java.text.MessageFormat;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;

/** Captures logged warnings until it is closed. */
public final class WarningCapture extends Handler implements AutoCloseable {

  private final Logger logger;
  private final List<String> warnings = new CopyOnWriteArrayList<>();

  private WarningCapture(Logger logger) {
    this.logger = logger;
  }

  /** Starts capturing from a logger and its descendants. */
  public static WarningCapture of(String logger) {
    WarningCapture capture = new WarningCapture(Logger.getLogger(logger));
    capture.logger.addHandler(capture);
    return capture;
  }

  public List<String> warnings() {
    return warnings;
  }

  @Override
  public void publish(LogRecord entry) {
    if (entry.getLevel().intValue() >= Level.WARNING.intValue()) {
      warnings.add(MessageFormat.format(entry.getMessage(), entry.getParameters()));
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
