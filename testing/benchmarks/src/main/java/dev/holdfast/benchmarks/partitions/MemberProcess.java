package dev.holdfast.benchmarks.partitions;

import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.time.Duration;
import java.util.stream.Stream;

/** Controls a {@link MemberMain}. Not thread-safe. */
final class MemberProcess implements AutoCloseable {

  private static final Duration REPLY_TIMEOUT = Duration.ofSeconds(60);

  /** A worker has begun or ended. */
  record Event(int partition, long nanos) {}

  private final LineProcess process;

  MemberProcess(String uri) {
    process = ChildJvm.of(MemberMain.class, uri).start();
  }

  /** Joins with a limit for the steps that may run at once. Does not wait. */
  void join(int capacity) {
    process.send(Integer.toString(capacity));
  }

  void leave() {
    process.send("leave");
    process.await("left", REPLY_TIMEOUT);
  }

  /** The steps of all workers so far. Only for a member that has joined. */
  long steps() {
    process.send("steps");
    return Long.parseLong(process.await("steps ", REPLY_TIMEOUT).substring("steps ".length()));
  }

  /** The events of one kind, {@code began} or {@code ended}, that have arrived so far. */
  Stream<Event> events(String kind) {
    return process.lines().stream()
        .map(line -> line.split(" ", -1))
        .filter(words -> words[0].equals(kind))
        .map(words -> new Event(Integer.parseInt(words[1]), Long.parseLong(words[2])));
  }

  /** Sends SIGKILL. */
  @Override
  public void close() {
    process.close();
  }
}
