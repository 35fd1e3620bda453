package dev.holdfast.etcd;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;

/** Collects the logged warnings that mention one etcd server, identified by its port. */
final class Warnings extends StreamHandler implements AutoCloseable {

  private final Logger logger = Logger.getLogger("dev.holdfast.etcd");
  private final List<String> messages = new CopyOnWriteArrayList<>();
  private final String portSuffix;

  Warnings(int port) {
    this.portSuffix = ":" + port;
    logger.addHandler(this);
  }

  void awaitMessageContaining(String text) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(() -> assertThat(messages).anyMatch(message -> message.contains(text)));
  }

  @Override
  public synchronized void publish(LogRecord logRecord) {
    String message = new SimpleFormatter().formatMessage(logRecord);
    if (logRecord.getLevel().equals(Level.WARNING) && message.contains(portSuffix)) {
      messages.add(message);
    }
  }

  @Override
  public synchronized void close() {
    logger.removeHandler(this);
  }
}
