package dev.holdfast.verification.scenario;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** A client in a process of its own: see {@link RemoteMain} for what it can be told. */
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
   * Waits until it is connected.
   *
   * @return this
   */
  RemoteClient awaitReady() {
    process.await("ready", START_TIMEOUT);
    return this;
  }

  /**
   * Tells a thread what to do.
   *
   * @param line {@code THREAD VERB LOCK ARGUMENTS}
   */
  public void send(String line) {
    process.send(line);
  }

  /**
   * Waits for the result of what a thread was told.
   *
   * @param thread the thread
   * @param command what it was told
   * @param timeout how long at most
   * @return the words of the result
   */
  public List<String> await(String thread, String command, Duration timeout) {
    String prefix = thread + " " + command + " ";
    String line = process.await(prefix, timeout);
    return List.of(line.substring(prefix.length()).split(" ", -1));
  }

  /**
   * Waits until so many threads have a result, in whatever order.
   *
   * @param command what they were told
   * @param count how many
   * @param timeout how long at most for each
   */
  public void awaitAll(String command, int count, Duration timeout) {
    for (int i = 0; i < count; i++) {
      process.await(line -> line.contains(" " + command + " "), timeout);
    }
  }

  /**
   * Waits until so many threads have a result, in whatever order.
   *
   * @param command what they were told
   * @param count how many
   * @param timeout how long at most for each
   * @return the words of the results by thread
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
   * Tells a thread what to do, and waits for the result.
   *
   * @param thread the thread
   * @param command what to do
   * @param arguments the lock, and what else the verb needs
   * @return the words of the result
   */
  public List<String> call(String thread, String command, String arguments) {
    send(thread + " " + command + " " + arguments);
    return await(thread, command, TestTimeouts.LONG);
  }

  /**
   * The monotonic time at the end of a result.
   *
   * @param result a result with a time
   * @return nanoseconds, of the same clock as in this process
   */
  public static long nanos(List<String> result) {
    return Long.parseLong(result.get(result.size() - 1));
  }

  /**
   * The process.
   *
   * @return to be paused, killed, told to end
   */
  public LineProcess process() {
    return process;
  }

  @Override
  public void close() {
    process.close();
  }
}
