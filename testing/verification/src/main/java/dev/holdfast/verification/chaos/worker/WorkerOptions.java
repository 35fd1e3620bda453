package dev.holdfast.verification.chaos.worker;

import dev.holdfast.testing.history.Primitive;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The command-line arguments of a worker process.
 *
 * @param folder the run's log folder
 * @param clientName the process name, unique within the run
 * @param uri the store address, through this process's proxies
 * @param counterServerPort the port of the Redis server with the counters that the locks protect
 * @param ttl the session TTL
 * @param threads the number of threads
 * @param lockCount the number of locks
 * @param seed seeds the threads' operations
 * @param plantedBug the deliberate bug, if any
 * @param meanIdleTime a thread's mean idle time between two requests
 * @param primitives the primitives that the threads acquire
 * @param supportsFairLocks whether the store supports fair requests
 * @param reacquiresImmediately whether a thread often repeats a request right after its release
 * @param restoresPermits whether the store may lose the permit count, which a thread then sets
 *     again
 */
public record WorkerOptions(
    Path folder,
    String clientName,
    String uri,
    int counterServerPort,
    Duration ttl,
    int threads,
    int lockCount,
    long seed,
    PlantedBug plantedBug,
    Duration meanIdleTime,
    List<Primitive> primitives,
    boolean supportsFairLocks,
    boolean reacquiresImmediately,
    boolean restoresPermits) {

  /**
   * The semaphore's name. It equals the first lock's name, so that Redis Cluster keeps both in one
   * hash slot.
   */
  public static final String SEMAPHORE = "chaos-1";

  /** The capacity of the semaphore. */
  public static final int PERMITS = 3;

  private static final int ARGUMENT_COUNT = 14;

  static WorkerOptions parse(String[] arguments) {
    if (arguments.length != ARGUMENT_COUNT) {
      throw new IllegalArgumentException("Workers are started by dev/chaos; see dev/chaos --help");
    }
    return new WorkerOptions(
        Path.of(arguments[0]),
        arguments[1],
        arguments[2],
        Integer.parseInt(arguments[3]),
        Duration.ofMillis(Long.parseLong(arguments[4])),
        Integer.parseInt(arguments[5]),
        Integer.parseInt(arguments[6]),
        Long.parseLong(arguments[7]),
        PlantedBug.valueOf(arguments[8]),
        Duration.parse(arguments[9]),
        Stream.of(arguments[10].split(",")).map(Primitive::valueOf).toList(),
        Boolean.parseBoolean(arguments[11]),
        Boolean.parseBoolean(arguments[12]),
        Boolean.parseBoolean(arguments[13]));
  }

  /** Formats the options as process arguments, one per component. */
  public String[] arguments() {
    return new String[] {
      folder.toString(),
      clientName,
      uri,
      Integer.toString(counterServerPort),
      Long.toString(ttl.toMillis()),
      Integer.toString(threads),
      Integer.toString(lockCount),
      Long.toString(seed),
      plantedBug.name(),
      meanIdleTime.toString(),
      primitives.stream().map(Primitive::name).collect(Collectors.joining(",")),
      Boolean.toString(supportsFairLocks),
      Boolean.toString(reacquiresImmediately),
      Boolean.toString(restoresPermits)
    };
  }

  /** Returns the given number of lock names. */
  public static List<String> lockNames(int lockCount) {
    List<String> all = new ArrayList<>();
    for (int i = 1; i <= lockCount; i++) {
      all.add("chaos-" + i);
    }
    return all;
  }
}
