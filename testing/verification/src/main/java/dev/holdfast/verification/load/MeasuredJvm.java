package dev.holdfast.verification.load;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.lang.management.ManagementFactory;
import java.lang.management.ThreadMXBean;
import java.nio.charset.StandardCharsets;
import java.text.MessageFormat;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.LogRecord;
import java.util.logging.SimpleFormatter;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.management.JMException;
import javax.management.ObjectName;

/**
 * A child JVM with a small heap that executes commands and reports its heap and threads. It exits
 * when the heap is full. Not thread-safe.
 */
public final class MeasuredJvm implements AutoCloseable {

  /** Executes a command in the child. */
  @FunctionalInterface
  public interface Handler {

    /** Returns the reply to a command. An exception ends the child. */
    Counts execute(List<String> args) throws InterruptedException;
  }

  /**
   * The objects that survive a full collection.
   *
   * @param bytes their total size
   * @param instances the instance counts by class name, omitting classes with few instances
   */
  public record Heap(long bytes, Counts instances) {}

  /**
   * Thread counts.
   *
   * @param live the current number of threads
   * @param peak the highest number of threads since the previous measurement
   */
  public record Threads(long live, long peak) {}

  private static final String REPLY_PREFIX = "= ";
  private static final String TOTAL_BYTES_KEY = "total-bytes";
  private static final Duration REPLY_TIMEOUT = Duration.ofMinutes(3);
  private static final int INSTANCES_MIN = 10;
  private static final Pattern HISTOGRAM_ROW =
      Pattern.compile("(?m)^ *\\d+: +(\\d+) +(\\d+) +(\\S+)");

  private final LineProcess process;

  /** Starts a main class that calls {@link #serve}. */
  public MeasuredJvm(Class<?> main, String... arguments) {
    process =
        ChildJvm.of(main, arguments)
            .options(
                "-Xmx64m",
                "-XX:+ExitOnOutOfMemoryError",
                // Disables Netty's object pools, which would appear to be a leak while they fill.
                "-Dio.netty.recycler.maxCapacityPerThread=0",
                "-Dio.grpc.netty.shaded.io.netty.recycler.maxCapacityPerThread=0",
                // Otherwise a full collection may leave dead objects in place.
                "-XX:MarkSweepDeadRatio=0")
            .start();
  }

  /** Sends a command and waits for its reply. */
  public Counts call(Object... args) {
    process.send(String.join(" ", List.of(args).stream().map(String::valueOf).toList()));
    return Counts.parse(
        process.await(REPLY_PREFIX, REPLY_TIMEOUT).substring(REPLY_PREFIX.length()));
  }

  /** Runs a full collection in the child and measures what remains. */
  public Heap heap() {
    Counts reply = call("heap");
    return new Heap(reply.get(TOTAL_BYTES_KEY), reply.without(TOTAL_BYTES_KEY));
  }

  /** Counts the child's threads and resets their peak. */
  public Threads threads() {
    Counts reply = call("threads");
    return new Threads(reply.get("live"), reply.get("peak"));
  }

  /** The child's standard error so far. */
  public List<String> log() {
    return process.errorLines();
  }

  @Override
  public void close() {
    process.close();
  }

  /** Runs in the child's main thread: executes commands until standard input ends. */
  public static void serve(Handler handler) throws IOException, InterruptedException, JMException {
    // The first formatted number loads about 4,000 objects of locale data. Load them before
    // the first measurement, or they would later look like a leak. A log call would not load them:
    // the CLI's logger, which is on this class path, does not format suppressed messages.
    System.err.println(MessageFormat.format("Ready as process {0}", ProcessHandle.current().pid()));
    // Likewise, a driver's first message to java.util.logging loads all time zones.
    String _ = new SimpleFormatter().format(new LogRecord(Level.INFO, ""));
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line = in.readLine(); line != null; line = in.readLine()) {
      Counts reply =
          switch (line) {
            case "heap" -> histogram();
            case "threads" -> countThreads();
            default -> handler.execute(List.of(line.split(" ", -1)));
          };
      System.out.println(REPLY_PREFIX + reply);
    }
  }

  private static Counts histogram() throws JMException {
    Object histogram =
        ManagementFactory.getPlatformMBeanServer()
            .invoke(
                new ObjectName("com.sun.management:type=DiagnosticCommand"),
                "gcClassHistogram",
                new Object[] {new String[0]},
                new String[] {String[].class.getName()});
    Map<String, Long> values = new HashMap<>();
    Matcher row = HISTOGRAM_ROW.matcher(histogram.toString());
    while (row.find()) {
      values.merge(TOTAL_BYTES_KEY, Long.valueOf(row.group(2)), Long::sum);
      values.merge(row.group(3), Long.valueOf(row.group(1)), Long::sum);
    }
    if (values.isEmpty()) {
      throw new IllegalStateException("Unknown format of the class histogram: " + histogram);
    }
    values.values().removeIf(instances -> instances < INSTANCES_MIN);
    return new Counts(values);
  }

  private static Counts countThreads() {
    ThreadMXBean threads = ManagementFactory.getThreadMXBean();
    long peak = threads.getPeakThreadCount();
    threads.resetPeakThreadCount();
    return new Counts(Map.of("live", (long) threads.getThreadCount(), "peak", peak));
  }
}
