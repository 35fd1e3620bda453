package dev.holdfast.jdbc;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;

/** Collects all that Holdfast and PostgreSQL's driver log, with stack traces. Thread-safe. */
final class LogCapture extends StreamHandler implements AutoCloseable {

  private final List<Logger> loggers =
      List.of(Logger.getLogger("dev.holdfast"), Logger.getLogger("org.postgresql"));
  private final List<String> messages = new CopyOnWriteArrayList<>();

  LogCapture() {
    for (Logger logger : loggers) {
      logger.setLevel(Level.ALL);
      logger.addHandler(this);
    }
  }

  List<String> messages() {
    return List.copyOf(messages);
  }

  @Override
  public synchronized void publish(LogRecord logRecord) {
    messages.add(new SimpleFormatter().format(logRecord));
  }

  @Override
  public synchronized void close() {
    for (Logger logger : loggers) {
      logger.removeHandler(this);
      logger.setLevel(null);
    }
  }
}
