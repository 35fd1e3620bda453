package dev.holdfast.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import org.junit.jupiter.api.extension.AfterEachCallback;
import org.junit.jupiter.api.extension.BeforeEachCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * Collects what loggers and their descendants log. It sets the loggers' level until it is closed,
 * because a Spring Boot application changes that of the root logger.
 *
 * <p>The test's thread starts and closes it. Any thread may log or read.
 */
public final class LogCapture implements AutoCloseable, BeforeEachCallback, AfterEachCallback {

  /**
   * One call of a logger.
   *
   * @param thread the name of the thread that logged
   * @param printed the message as a console would show it, with its stack trace
   */
  public record Entry(String logger, String level, String message, String thread, String printed) {}

  private final Level level;
  private final List<Logger> loggers;
  private final Queue<Entry> entries = new ConcurrentLinkedQueue<>();
  private final Deque<Runnable> undoSteps = new ArrayDeque<>();

  private LogCapture(Level level, String... loggers) {
    this.level = level;
    this.loggers = List.of(loggers).stream().map(Logger::getLogger).toList();
  }

  /** Starts to collect a logger's messages from {@code INFO} up. */
  public static LogCapture of(String logger) {
    return new LogCapture(Level.INFO, logger).start();
  }

  /** Starts to collect a logger's warnings and errors. */
  public static LogCapture warningsOf(String logger) {
    return new LogCapture(Level.WARNING, logger).start();
  }

  /** Starts to collect all that Holdfast and PostgreSQL's driver can log. */
  public static LogCapture ofAllLevels() {
    return new LogCapture(Level.ALL, "dev.holdfast", "org.postgresql").start();
  }

  /** Like {@link #of}, for a field with {@code @RegisterExtension}: JUnit starts and closes it. */
  public static LogCapture inEachTest(String logger) {
    return new LogCapture(Level.INFO, logger);
  }

  /** Like {@link #warningsOf}, for a field with {@code @RegisterExtension}. */
  public static LogCapture warningsInEachTest(String logger) {
    return new LogCapture(Level.WARNING, logger);
  }

  private LogCapture start() {
    Handler handler = new Collector();
    for (Logger logger : loggers) {
      Level earlier = logger.getLevel();
      logger.setLevel(level);
      logger.addHandler(handler);
      undoSteps.push(() -> logger.setLevel(earlier));
      undoSteps.push(() -> logger.removeHandler(handler));
    }
    return this;
  }

  /** Returns what has been logged so far. */
  public List<Entry> entries() {
    return List.copyOf(entries);
  }

  /** Returns the messages so far. */
  public List<String> messages() {
    return entries.stream().map(Entry::message).toList();
  }

  /** Returns the messages so far, each after its level and a space. */
  public List<String> lines() {
    return entries.stream().map(it -> it.level() + " " + it.message()).toList();
  }

  /** Returns the messages so far, with their stack traces. */
  public List<String> printed() {
    return entries.stream().map(Entry::printed).toList();
  }

  /** Waits for a message that contains all the given parts. */
  public void awaitMessageWith(String... parts) {
    await()
        .atMost(Duration.ofSeconds(30))
        .untilAsserted(
            () -> assertThat(messages()).anySatisfy(it -> assertThat(it).contains(parts)));
  }

  /** Forgets what has been logged so far. */
  public void clear() {
    entries.clear();
  }

  @Override
  public void beforeEach(ExtensionContext context) {
    start();
  }

  @Override
  public void afterEach(ExtensionContext context) {
    close();
  }

  @Override
  public void close() {
    while (!undoSteps.isEmpty()) {
      undoSteps.pop().run();
    }
  }

  private final class Collector extends Handler {
    private final SimpleFormatter formatter = new SimpleFormatter();

    @Override
    public void publish(LogRecord call) {
      // A test may lower the level of a descendant. That must add nothing to the warnings.
      if (!level.equals(Level.WARNING) || call.getLevel().intValue() >= level.intValue()) {
        entries.add(
            new Entry(
                call.getLoggerName(),
                call.getLevel().getName(),
                formatter.formatMessage(call),
                Thread.currentThread().getName(),
                formatter.format(call)));
      }
    }

    @Override
    public void flush() {}

    @Override
    public void close() {}
  }
}
