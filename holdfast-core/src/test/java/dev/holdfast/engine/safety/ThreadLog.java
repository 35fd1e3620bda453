package dev.holdfast.engine.safety;

import java.util.ArrayList;
import java.util.List;
import java.util.logging.Handler;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;

/** Collects what the creating thread writes to a logger, which other tests' threads share. */
final class ThreadLog extends Handler {

  private final long threadId = Thread.currentThread().threadId();
  private final List<String> messages = new ArrayList<>();
  private final Logger logger;

  ThreadLog(String loggerName) {
    logger = Logger.getLogger(loggerName);
    logger.addHandler(this);
  }

  List<String> messages() {
    return messages;
  }

  @Override
  public void publish(LogRecord entry) {
    if (entry.getLongThreadID() == threadId) {
      messages.add(new SimpleFormatter().formatMessage(entry));
    }
  }

  @Override
  public void flush() {}

  @Override
  public void close() {
    logger.removeHandler(this);
  }
}
