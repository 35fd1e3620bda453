package dev.holdfast.verification.redisson;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisSentinel;
import java.io.BufferedReader;
import java.io.File;
import java.io.InputStreamReader;
import java.io.RandomAccessFile;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.concurrent.locks.Lock;
import java.util.stream.Stream;

/**
 * An application instance that locks with Redisson or Holdfast. Reads {@code COMMAND ARGUMENT}
 * lines, such as {@code lock orders}, and replies to each with {@code = RESULT}. Redisson is called
 * by reflection, because several Redisson versions are tested, and neither they nor their Netty
 * dependency may be on the test class path.
 */
final class InstanceMain {

  private static final BufferedReader INPUT =
      new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

  private Object client;
  private Object sharding;
  private String lockGetter = "getLock";

  public static void main(String[] args) throws Exception {
    // Redisson's threads would keep a failed instance alive.
    Thread.currentThread()
        .setUncaughtExceptionHandler((thread, failure) -> {
          failure.printStackTrace();
          System.exit(1);
        });
    InstanceMain instance = new InstanceMain();
    for (String line = INPUT.readLine(); line != null; line = INPUT.readLine()) {
      String[] fields = line.split(" ", 2);
      System.out.println("= " + instance.run(fields[0], fields[1]));
    }
    System.exit(0);
  }

  private Object run(String command, String argument) throws Exception {
    switch (command) {
      case "redisson" -> client = redisson(argument);
      case "holdfast" ->
          client = LockClient.builder(argument).connectWait(Duration.ofMinutes(1)).connect();
      case "sharding" ->
          sharding =
              Class.forName("org.redisson.config.ShardedSubscriptionMode")
                  .getField(argument)
                  .get(null);
      case "getter" -> lockGetter = argument;
      case "shutdown" -> call(client, "shutdown");
      case "count" -> count(argument);
      default -> {
        return call(lock(argument), command);
      }
    }
    return "done";
  }

  private Lock lock(String name) throws Exception {
    return client instanceof LockClient holdfast
        ? holdfast.lock(name)
        : (Lock) call(client, lockGetter, name);
  }

  /**
   * Repeatedly increments a counter in a file, and logs each value and token, until the next input
   * line arrives.
   */
  private void count(String folder) throws Exception {
    Lock lock = lock("counter");
    try (RandomAccessFile counter = new RandomAccessFile(new File(folder, "counter"), "rw")) {
      while (!INPUT.ready()) {
        lock.lock();
        try {
          counter.seek(0);
          long value = counter.readLong() + 1;
          long token =
              lock instanceof DistributedLock holdfastLock
                  ? holdfastLock.currentLease().orElseThrow().fencingToken()
                  : 0;
          // Work between the read and the write, so that any overlap loses an update.
          Thread.sleep(2);
          counter.seek(0);
          counter.writeLong(value);
          System.out.println("wrote " + value + " " + token);
        } finally {
          lock.unlock();
        }
      }
    }
    INPUT.readLine();
  }

  private Object redisson(String uri) throws Exception {
    Object config = Class.forName("org.redisson.config.Config").getConstructor().newInstance();
    call(
        config,
        "setCodec",
        Class.forName("org.redisson.client.codec.StringCodec").getField("INSTANCE").get(null));
    call(config, "setNettyThreads", 2);
    call(config, "setLockWatchdogTimeout", 600_000L);
    String first = "redis://" + uri.split("[/,]", -1)[2];
    Object seeds = new String[] {first};
    Object servers;
    if (uri.startsWith("redis-cluster:")) {
      servers = call(call(config, "useClusterServers"), "addNodeAddress", seeds);
      if (sharding != null) {
        call(servers, "setShardedSubscriptionMode", sharding);
      }
    } else if (uri.startsWith("redis-sentinel:")) {
      servers = call(call(config, "useSentinelServers"), "addSentinelAddress", seeds);
      call(servers, "setMasterName", RedisSentinel.MASTER);
    } else {
      servers = call(call(config, "useSingleServer"), "setAddress", first);
    }
    call(servers, "setTimeout", 60_000);
    call(servers, "setConnectTimeout", 60_000);
    return Class.forName("org.redisson.Redisson")
        .getMethod("create", config.getClass())
        .invoke(null, config);
  }

  private static Object call(Object target, String name, Object... arguments) throws Exception {
    return Stream.of(target.getClass().getMethods())
        .filter(method ->
            method.getName().equals(name) && method.getParameterCount() == arguments.length)
        .filter(method ->
            arguments.length == 0
                || method.getParameterTypes()[0].isPrimitive()
                || method.getParameterTypes()[0].isInstance(arguments[0]))
        .findFirst()
        .orElseThrow()
        .invoke(target, arguments);
  }
}
