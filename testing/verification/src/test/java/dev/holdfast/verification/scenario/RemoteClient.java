package dev.holdfast.verification.scenario;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Controls a client in a child process. {@link RemoteMain} defines the commands. */
public final class RemoteClient implements AutoCloseable {

  private static final Duration START_TIMEOUT = Duration.ofSeconds(100);

  private final LineProcess process;

  private RemoteClient(LineProcess process) {
    this.process = process;
  }

  static RemoteClient start(String uri, Duration ttl, String name) {
    LineProcess process =
        ChildJvm.of(RemoteMain.class, uri, Long.toString(ttl.toMillis()), name)
            .options("-Xmx128m")
            .withClassArchive()
            .start();
    return new RemoteClient(process);
  }

  /**
   * Waits until the client is connected.
   *
   * @return this
   */
  RemoteClient awaitReady() {
    process.await("ready", START_TIMEOUT);
    return this;
  }

  /**
   * Sends a command without waiting for its result.
   *
   * @param line {@code THREAD COMMAND LOCK ARGUMENTS}: the name of the remote thread to run on, the
   *     command, the lock name and any further arguments
   */
  public void send(String line) {
    process.send(line);
  }

  /**
   * Waits for the result of a command.
   *
   * @param thread the remote thread's name
   * @param command the command
   * @param timeout the maximum wait
   * @return the fields of the result
   */
  public List<String> await(String thread, String command, Duration timeout) {
    String prefix = thread + " " + command + " ";
    String line = process.await(prefix, timeout);
    return List.of(line.substring(prefix.length()).split(" ", -1));
  }

  /**
   * Waits for several results of a command, in any order.
   *
   * @param command the command
   * @param count the number of results
   * @param timeout the maximum wait for each
   */
  public void awaitAll(String command, int count, Duration timeout) {
    for (int i = 0; i < count; i++) {
      process.await(line -> line.contains(" " + command + " "), timeout);
    }
  }

  /**
   * Collects several results of a command, in any order.
   *
   * @param command the command
   * @param count the number of results
   * @param timeout the maximum wait for each
   * @return the fields of each result, by thread name
   */
  public Map<String, List<String>> results(String command, int count, Duration timeout) {
    Map<String, List<String>> results = new HashMap<>();
    for (int i = 0; i < count; i++) {
      String line = process.await(next -> next.contains(" " + command + " "), timeout);
      List<String> fields = List.of(line.split(" ", -1));
      results.put(fields.get(0), fields.subList(2, fields.size()));
    }
    return results;
  }

  /**
   * Sends a command and waits for its result.
   *
   * @param thread the remote thread's name
   * @param command the command
   * @param arguments the lock name and any further arguments
   * @return the fields of the result
   */
  public List<String> call(String thread, String command, String arguments) {
    send(thread + " " + command + " " + arguments);
    return await(thread, command, TestTimeouts.LONG);
  }

  /**
   * Parses the monotonic timestamp at the end of a result.
   *
   * @param result a result with a timestamp
   * @return nanoseconds, on the same clock as in this process
   */
  public static long nanos(List<String> result) {
    return Long.parseLong(result.get(result.size() - 1));
  }

  /**
   * Returns the child process, for example to pause or kill it.
   *
   * @return the process
   */
  public LineProcess process() {
    return process;
  }

  @Override
  public void close() {
    process.close();
  }
}
