package dev.holdfast.spring;

import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Captures the log messages of one class until it is closed. */
public final class Warnings extends Handler implements AutoCloseable {

  private final List<String> texts = new CopyOnWriteArrayList<>();
  private final Logger logger;

  /**
   * Starts capturing.
   *
   * @param name the class's name within {@code dev.holdfast.spring}
   */
  public Warnings(String name) {
    this(Logger.getLogger("dev.holdfast.spring." + name));
  }

  /** Starts capturing any logger. */
  public Warnings(Logger logger) {
    this.logger = logger;
    logger.addHandler(this);
  }

  /** Returns the messages logged so far. */
  public List<String> texts() {
    return texts;
  }

  @Override
  public void publish(LogRecord record) {
    texts.add(new SimpleFormatter().formatMessage(record));
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
