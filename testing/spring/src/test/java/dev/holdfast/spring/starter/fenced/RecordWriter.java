package dev.holdfast.spring.starter.fenced;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxy;
import ch.qos.logback.core.AppenderBase;
import java.io.PrintWriter;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/** Writes the lines of a record, without the values that differ between two runs. */
final class RecordWriter extends AppenderBase<ILoggingEvent> {

  private record Mask(Pattern pattern, String replacement) {
    Mask(String regex, String replacement) {
      this(Pattern.compile(regex), replacement);
    }
  }

  private static final List<Mask> MASKS =
      List.of(
          // A driver can quote the request and sequence of a lock row in hexadecimal.
          new Mask("x'(0a69643d|207365713d)[0-9a-f]+'", "x'GRANT'"),
          new Mask("\\s*\\R\\s*", " "),
          new Mask("\\bt[0-9a-f]{32}\\b", "DATABASE"),
          new Mask("\\p{XDigit}{8}(-\\p{XDigit}{4}){3}-\\p{XDigit}{12}", "UUID"),
          new Mask("127\\.0\\.0\\.1:\\d+", "HOST"),
          new Mask("(conn=|txid_status\\(|txid_visible_in_snapshot\\()\\d+", "$1N"),
          new Mask("(?<=[\\w\\]])@\\p{XDigit}{5,8}\\b", "@HASH"),
          new Mask("(\\$Proxy|HikariPool-)\\d+", "$1N"),
          new Mask("\\b\\p{XDigit}{8}(_\\p{XDigit}{4}){3}_\\p{XDigit}{12}", "UUID"),
          // An internal exception may move to another class.
          new Mask("dev\\.holdfast\\.[\\w.]+\\$(\\w+Exception)", "$1"),
          new Mask("dev\\.holdfast\\.\\w+\\.fence\\.[\\w.]*\\.?\\b(\\w+Exception)", "$1"),
          new Mask("[\\d,]+ milliseconds", "N milliseconds"),
          new Mask(" id=\\S+ ", " id=REQUEST "));

  private static final Pattern LONG_NUMBER = Pattern.compile("\\b\\d{13,19}\\b");
  private static final Pattern SERVERS = Pattern.compile("(?<= NOT IN \\()-?\\d+(, -?\\d+)*");
  private static final Pattern NUMBER = Pattern.compile("-?\\d+");

  private final PrintWriter out;
  private final Thread holder = Thread.currentThread();
  private final Map<String, String> tokens = new HashMap<>();
  private final Map<String, String> servers = new HashMap<>();
  private final IdentityHashMap<Object, Integer> connections = new IdentityHashMap<>();
  private final Map<String, Integer> repeats = new HashMap<>();
  private boolean limitsRepeats;
  private volatile boolean running;

  RecordWriter(PrintWriter out) {
    this.out = out;
  }

  /** Call it after each start of an application, which resets the logging system. */
  void captureWarnings() {
    start();
    ((Logger) LoggerFactory.getLogger("dev.holdfast")).addAppender(this);
  }

  @Override
  protected void append(ILoggingEvent event) {
    // The engine logs on whichever thread completes a request.
    if (isListening()
        && event.getLevel().isGreaterOrEqual(Level.WARN)
        && !event.getLoggerName().startsWith("dev.holdfast.engine.")) {
      write(event.getLevel() + " " + event.getLoggerName() + ": " + event.getFormattedMessage());
      if (event.getThrowableProxy() instanceof ThrowableProxy proxy) {
        write("  with", proxy.getThrowable());
      }
    }
  }

  synchronized void begin(String title) {
    tokens.clear();
    connections.clear();
    repeats.clear();
    limitsRepeats = false;
    out.println("== " + title);
    running = true;
  }

  /** Until the next {@link #begin}, writes each line at most twice. */
  synchronized void limitRepeats() {
    limitsRepeats = true;
  }

  synchronized void end() {
    running = false;
    out.flush();
  }

  /** Leaves out pools and lock stores, which work on threads of their own. */
  boolean isListening() {
    Thread thread = Thread.currentThread();
    return running && (isHolder() || thread.getName().startsWith("holdfast-fencing-"));
  }

  boolean isHolder() {
    return Thread.currentThread().equals(holder);
  }

  /** Numbers connections in the order of their first use since {@link #begin}. */
  synchronized int number(Object connection) {
    return connections.computeIfAbsent(connection, it -> connections.size() + 1);
  }

  synchronized void write(String line) {
    String text = line;
    for (Mask mask : MASKS) {
      text = mask.pattern().matcher(text).replaceAll(mask.replacement());
    }
    text = LONG_NUMBER.matcher(text).replaceAll(it -> token(it.group()));
    text =
        SERVERS
            .matcher(text)
            .replaceAll(
                list ->
                    Matcher.quoteReplacement(
                        NUMBER
                            .matcher(list.group())
                            .replaceAll(it -> alias(servers, "SERVER", it.group()))));
    if (!limitsRepeats || repeats.merge(text, 1, Integer::sum) <= 2) {
      out.println(text);
    }
  }

  private String token(String number) {
    return number.equals(Long.toString(Long.MAX_VALUE)) ? "MAX" : alias(tokens, "TOKEN", number);
  }

  private static String alias(Map<String, String> known, String prefix, String value) {
    return known.computeIfAbsent(value, it -> prefix + (known.size() + 1));
  }

  void write(String label, Throwable failure) {
    write("", label, failure, Collections.newSetFromMap(new IdentityHashMap<>()));
  }

  private void write(String indent, String label, Throwable failure, Set<Throwable> seen) {
    if (!seen.add(failure)) {
      write(indent + label + " the same " + failure.getClass().getName());
      return;
    }
    write(indent + label + " " + describe(failure));
    for (Throwable suppressed : failure.getSuppressed()) {
      write(indent + "  ", "suppressed", suppressed, seen);
    }
    if (failure.getCause() != null) {
      write(indent + "  ", "cause", failure.getCause(), seen);
    }
  }

  static String describe(Throwable failure) {
    String codes =
        failure instanceof SQLException sql
            ? "[" + sql.getSQLState() + "/" + sql.getErrorCode() + "]"
            : "";
    return failure.getClass().getName() + codes + ": " + failure.getMessage();
  }
}
