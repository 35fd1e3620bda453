package dev.holdfast.verification.partitions;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.process.Polling;
import java.time.Duration;

/** Controls a {@link RelayMain}. */
record Relay(String name, LineProcess process) {

  static final Duration WAIT = Duration.ofSeconds(60);
  private static final int EXIT_BY_SIGTERM = 143;

  /** The transaction of a worker that waits for {@link #finish}. */
  record Held(int partition, long message) {}

  /** Does not wait. */
  void join(int count) {
    process.send("join " + count);
  }

  /** Stops a worker that has read the cursor, and has written nothing. */
  Held holdAfterRead() {
    return hold("read");
  }

  /** Stops a worker that has locked the cursor's row, and has not committed. */
  Held holdAfterWrite() {
    return hold("write");
  }

  private Held hold(String point) {
    process.send("hold " + point);
    String[] words = process.await("holding ", WAIT).split(" ", -1);
    return new Held(Integer.parseInt(words[1]), Long.parseLong(words[2]));
  }

  /** Resumes the process, and waits until its held workers have ended. */
  void finish(Held... transactions) {
    int before = process.lines().size();
    process.resume();
    for (int i = 0; i < transactions.length; i++) {
      process.send("continue");
    }
    for (Held held : transactions) {
      awaitLine("ended " + held.partition(), before);
    }
  }

  /** Waits for a line of the output that is not among the first {@code skipped}. */
  void awaitLine(String line, int skipped) {
    Polling.until(
        WAIT,
        () -> process.lines().stream().skip(skipped).anyMatch(line::equals),
        () -> "'" + line + "' from " + this);
  }

  /** Ends the process as a deployment does. */
  void terminate() {
    process.terminate();
    assertThat(process.awaitExit(WAIT)).isEqualTo(EXIT_BY_SIGTERM);
  }

  @Override
  public String toString() {
    return name
        + ", which logged:\n"
        + String.join(
            "\n", process.errorLines().stream().filter(line -> !line.startsWith("\t")).toList());
  }
}
