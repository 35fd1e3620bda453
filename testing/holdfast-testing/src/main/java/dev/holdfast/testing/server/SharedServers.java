package dev.holdfast.testing.server;

import dev.holdfast.testing.Prerequisites;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/** One database server of each kind, started on first use. Thread-safe. */
public final class SharedServers implements AutoCloseable {

  private final Map<DatabaseProgram, DatabaseServer> servers = new ConcurrentHashMap<>();
  private final Function<DatabaseProgram, DatabaseServer> start;

  public SharedServers(Function<DatabaseProgram, DatabaseServer> start) {
    this.start = start;
  }

  /** Servers for all tests of this JVM, which are closed when it exits. */
  public static SharedServers untilExit(Function<DatabaseProgram, DatabaseServer> start) {
    SharedServers shared = new SharedServers(start);
    Runtime.getRuntime().addShutdownHook(new Thread(shared::close));
    return shared;
  }

  /** Returns the server, or skips the test if this kind is not installed. */
  public DatabaseServer get(DatabaseProgram program) {
    Prerequisites.assume(program.isAvailable(), "No " + program + "; dev/test --ci installs it");
    return servers.computeIfAbsent(program, start);
  }

  @Override
  public void close() {
    servers.values().forEach(DatabaseServer::close);
  }
}
