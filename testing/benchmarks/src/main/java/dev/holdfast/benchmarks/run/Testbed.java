package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.BenchStore;
import dev.holdfast.benchmarks.Scenario;
import dev.holdfast.benchmarks.Settings;
import dev.holdfast.benchmarks.contestant.ContestantKind;
import dev.holdfast.benchmarks.network.DelayProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The server and client JVMs of the current store, kept warm between cases. Not thread-safe. */
public final class Testbed implements AutoCloseable {

  /**
   * The options of every JVM that runs an acquire-release workload. Compiler threads must not exit,
   * because JIT time is summed over the live ones.
   */
  public static final List<String> COMMON_OPTIONS =
      List.of("-Xms128m", "-Xmx512m", "-XX:-UseDynamicNumberOfCompilerThreads");

  /** Shortens the warm-up where many JVMs run, as in a comparison of builds. */
  public static final String EARLY_COMPILATION = "-XX:CompileThresholdScaling=0.2";

  /**
   * Options added in cases with several JVMs. Each JVM runs so few cycles that the C2 compiler
   * would compete with the benchmark for many minutes, while C1 with low thresholds finishes in
   * seconds.
   */
  public static final List<String> C1_ONLY_OPTIONS =
      List.of("-XX:TieredStopAtLevel=1", EARLY_COMPILATION);

  private record PoolKey(Instance jvmOwner, boolean severalJvms) {
    static PoolKey of(Instance instance, Scenario.Cycles cycles) {
      return new PoolKey(instance.jvmOwner(), cycles.hasHandoffs());
    }
  }

  private final Settings settings;
  private final Path folder;
  private final Map<PoolKey, List<DriverProcess>> pools = new HashMap<>();
  private @Nullable BenchStore store;
  private @Nullable BenchServer server;
  private @Nullable DelayProxy proxy;
  private @Nullable DatabaseServer database;
  private int startedCount;

  /** Creates an empty testbed, which writes logs and temporary files to the folder. */
  public Testbed(Settings settings, Path folder) {
    this.settings = settings;
    this.folder = folder;
  }

  Settings settings() {
    return settings;
  }

  Path folder() {
    return folder;
  }

  /** Returns the store's server, after stopping everything that belongs to another store. */
  BenchServer server(BenchStore requested) {
    if (server == null || store != requested) {
      close();
      server = BenchServer.start(requested, settings);
      store = requested;
    }
    return server;
  }

  /** Returns the delay proxy for the current server. It stays open until the client JVMs exit. */
  DelayProxy proxy() throws IOException {
    if (proxy == null) {
      proxy = new DelayProxy();
    }
    return proxy;
  }

  /** Returns the address of an application's database, which also outlasts the client JVMs. */
  String databaseUrl() {
    if (database == null) {
      database = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    }
    return database.jdbcUrl();
  }

  /**
   * Starts the store's server if needed, and returns its version; empty if the report's header
   * already lists it.
   */
  public Optional<String> serverVersion(BenchStore requested) {
    return server(requested).version();
  }

  boolean hasDrivers(Instance instance, Scenario.Cycles cycles) {
    return pools.containsKey(PoolKey.of(instance, cycles));
  }

  /** Returns a contestant's JVMs, starting those that are missing. */
  List<DriverProcess> drivers(Instance instance, Scenario.Cycles cycles) {
    List<String> options = new ArrayList<>(COMMON_OPTIONS);
    if (cycles.hasHandoffs()) {
      options.addAll(C1_ONLY_OPTIONS);
    } else if (settings.comparesBuilds()) {
      options.add(EARLY_COMPILATION);
    }
    List<DriverProcess> pool =
        pools.computeIfAbsent(PoolKey.of(instance, cycles), key -> new ArrayList<>());
    int jvms = Math.min(cycles.jvms(), settings.jvmsMax());
    while (pool.size() < jvms) {
      pool.add(start(instance.jvmOwner(), options));
    }
    return List.copyOf(pool.subList(0, jvms));
  }

  /** Starts a JVM that the caller closes. The user's options come last, so they override ours. */
  DriverProcess start(ContestantKind kind, List<String> defaults) {
    return start(Instance.of(kind), defaults);
  }

  private DriverProcess start(Instance instance, List<String> defaults) {
    String name = instance.kind() + "-" + ++startedCount;
    List<String> options = new ArrayList<>(defaults);
    settings.jvmOptions().forEach(option -> options.add(option.replace("{name}", name)));
    return DriverProcess.start(name, instance.build(), options, folder);
  }

  /** Kills the JVMs of a failed contestant, so that they do not disturb the others. */
  void discard(Instance instance, Scenario.Cycles cycles) {
    List<DriverProcess> pool = pools.remove(PoolKey.of(instance, cycles));
    if (pool != null) {
      pool.forEach(DriverProcess::kill);
    }
  }

  /** Stops all processes. A later case starts new ones. */
  @Override
  public void close() {
    List<DriverProcess> drivers = pools.values().stream().flatMap(List::stream).toList();
    pools.clear();
    drivers.forEach(DriverProcess::closeInput);
    drivers.forEach(DriverProcess::close);
    if (proxy != null) {
      proxy.close();
      proxy = null;
    }
    if (database != null) {
      database.close();
      database = null;
    }
    BenchServer running = server;
    server = null;
    if (running != null) {
      running.close();
    }
  }
}
