package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.driver.Driver;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A measured process, spoken to in lines as {@link Driver} says. For one thread.
 *
 * <p>It ends when its standard input does, and so also when this process is killed.
 */
final class DriverProcess implements AutoCloseable {

  private static final Duration END_WAIT_MAX = Duration.ofSeconds(20);
  private static final Duration ANSWER_WAIT_MAX = Duration.ofMinutes(2);
  private static final String DONE = "done ";
  private static final String END_OF_OUTPUT = "";

  /** The JVM itself may write other lines, as it does when a recording begins. */
  private static final Pattern ANSWER = Pattern.compile("(done|failed)( .*)?");

  private final String name;
  private final Process process;
  private final Writer orders;
  private final Path log;
  private final BlockingQueue<String> replies = new LinkedBlockingQueue<>();

  private DriverProcess(String name, Process process, Path log) {
    this.name = name;
    this.process = process;
    this.log = log;
    this.orders = process.outputWriter(StandardCharsets.UTF_8);
    Thread reader = new Thread(this::readAnswers, "answers-of-" + name);
    reader.setDaemon(true);
    reader.start();
  }

  static DriverProcess start(String name, List<String> jvmOptions, Path folder) throws IOException {
    List<String> command = new ArrayList<>();
    command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
    command.addAll(jvmOptions);
    command.add("-cp");
    command.add(System.getProperty("java.class.path"));
    command.add(Driver.class.getName());

    Path log = folder.resolve(name + ".log");
    ProcessBuilder builder = new ProcessBuilder(command).redirectError(log.toFile());
    return new DriverProcess(name, builder.start(), log);
  }

  private void readAnswers() {
    try (BufferedReader lines =
        new BufferedReader(
            new InputStreamReader(process.getInputStream(), StandardCharsets.UTF_8))) {
      for (String line = lines.readLine(); line != null; line = lines.readLine()) {
        if (ANSWER.matcher(line).matches()) {
          replies.add(line);
        }
      }
    } catch (IOException e) {
      // The same as the end of the output.
    }
    replies.add(END_OF_OUTPUT);
  }

  void send(Object... words) {
    try {
      orders.write(
          Stream.of(words).map(String::valueOf).collect(Collectors.joining(" ", "", "\n")));
      orders.flush();
    } catch (IOException e) {
      throw new DriverFailedException(name + " accepts no commands: " + e + logTail());
    }
  }

  /** Sends a command and returns its result. */
  String call(Object... words) throws InterruptedException {
    send(words);
    return await();
  }

  String await() throws InterruptedException {
    return await(ANSWER_WAIT_MAX);
  }

  /**
   * Awaits the next answer.
   *
   * @return the result
   * @throws DriverFailedException if another answer comes, or none in time
   */
  String await(Duration max) throws InterruptedException {
    String reply = replies.poll(max.toMillis(), TimeUnit.MILLISECONDS);
    if (reply == null) {
      throw new DriverFailedException(
          name + " has not answered within " + max.toSeconds() + "s" + logTail());
    }
    if (reply.startsWith(DONE)) {
      return reply.substring(DONE.length());
    }
    throw new DriverFailedException(
        reply.equals(END_OF_OUTPUT) ? name + " has ended" + logTail() : name + ": " + reply);
  }

  private String logTail() {
    try {
      List<String> lines = Files.readAllLines(log, StandardCharsets.ISO_8859_1);
      List<String> tail = lines.subList(Math.max(0, lines.size() - 10), lines.size());
      return tail.isEmpty() ? "" : " | its standard error: " + String.join(" | ", tail);
    } catch (IOException e) {
      return "";
    }
  }

  /** Sends SIGKILL. */
  void kill() {
    process.destroyForcibly();
  }

  /** Asks the process to end, without waiting for it. */
  void endInput() {
    try {
      orders.close();
    } catch (IOException e) {
      kill();
    }
  }

  /** Lets the process end, and kills it if it does not. */
  @Override
  public void close() {
    endInput();
    try {
      if (!process.waitFor(END_WAIT_MAX.toMillis(), TimeUnit.MILLISECONDS)) {
        process.destroyForcibly();
      }

    } catch (InterruptedException e) {
      process.destroyForcibly();
      Thread.currentThread().interrupt();
    }
  }
}
