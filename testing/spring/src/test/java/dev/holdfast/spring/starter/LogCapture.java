package dev.holdfast.spring.starter;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/** Captures what one class logs during a test, each message after its level. */
public final class LogCapture extends Handler implements BeforeEachCallback, AfterEachCallback {

  private final List<String> lines = new CopyOnWriteArrayList<>();
  private final Logger logger;

  /** Takes the class's name within {@code dev.holdfast.spring}. */
  public LogCapture(String name) {
    this(Logger.getLogger("dev.holdfast.spring." + name));
  }

  private LogCapture(Logger logger) {
    this.logger = logger;
  }

  /** Captures the warnings and errors of every Holdfast class. */
  public static LogCapture ofAllWarnings() {
    LogCapture capture = new LogCapture(Logger.getLogger("dev.holdfast"));
    capture.setFilter(record -> record.getLevel().intValue() >= Level.WARNING.intValue());
    return capture;
  }

  public List<String> lines() {
    return lines;
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    logger.setLevel(Level.INFO);
    logger.addHandler(this);
  }

  @Override
  public void afterEach(ExtensionContext context) {
    close();
  }

  @Override
  public void publish(LogRecord record) {
    if (isLoggable(record)) {
      lines.add(record.getLevel() + " " + new SimpleFormatter().formatMessage(record));
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
    logger.setLevel(null);
  }
}
