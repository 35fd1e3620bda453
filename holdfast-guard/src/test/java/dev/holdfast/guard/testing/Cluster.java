package dev.holdfast.guard.testing;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.RawDatabase;
import java.net.URI;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executor;
import java.util.stream.Stream;

/** A primary, a writable server to replicate it, and an independent second primary. */
public final class Cluster implements AutoCloseable {

  public enum Target {
    PRIMARY,
    REPLICA,
    TENANT
  }

  public final DatabaseProgram program;
  private final Map<Target, DatabaseServer> servers = new ConcurrentHashMap<>();
  private final Map<Target, String> urls = new ConcurrentHashMap<>();

  public Cluster(DatabaseProgram program) {
    this.program = program;
    Executor starter = task -> new Thread(task).start();
    try {
      CompletableFuture.allOf(
              Stream.of(Target.values())
                  .map(it -> CompletableFuture.runAsync(() -> start(it), starter))
                  .toArray(CompletableFuture<?>[]::new))
          .join();
    } catch (RuntimeException e) {
      close();
      throw e;
    }
  }

  private void start(Target target) {
    String id =
        "--server-id="
            + switch (target) {
              case PRIMARY -> 1;
              case REPLICA -> 2;
              case TENANT -> 3;
            };
    servers.put(
        target,
        isPostgresql()
            ? DatabaseServer.startWith(
                program,
                "--wal_level=logical",
                "--synchronous_commit=on",
                "--wal_retrieve_retry_interval=50ms")
            : DatabaseServer.startWithLogins(
                program,
                id,
                "--log-bin=binlog",
                "--binlog-format=ROW",
                "--sync-binlog=0",
                "--relay-log=relay",
                "--log-slave-updates=OFF"));
    urls.put(target, servers.get(target).jdbcUrl());
    admin(target).execute("CREATE USER app");
  }

  /** Affects only later connections, and only MySQL. */
  void setReplicationClient(boolean granted) {
    if (program == DatabaseProgram.MYSQL) {
      String sql =
          granted
              ? "GRANT REPLICATION CLIENT ON *.* TO app"
              : "REVOKE REPLICATION CLIENT ON *.* FROM app";
      urls.values().forEach(url -> new RawDatabase(url).execute(sql));
    }
  }

  public boolean isPostgresql() {
    return program == DatabaseProgram.POSTGRESQL;
  }

  public int port(Target target) {
    return URI.create(urls.get(target).substring("jdbc:".length())).getPort();
  }

  public void restart(Target target) {
    servers.get(target).crash();
    servers.get(target).restart();
  }

  void createDatabase(Target target, String name) {
    if (isPostgresql()) {
      admin(target).execute("CREATE DATABASE " + name + " OWNER app");
    } else {
      admin(target).execute("CREATE DATABASE " + name, "GRANT ALL ON " + name + ".* TO app");
    }
  }

  private RawDatabase admin(Target target) {
    return new RawDatabase(urls.get(target));
  }

  public String adminUrl(Target target, String database) {
    return admin(target).named(database).url();
  }

  /** The application's user has privileges on its database only. */
  public String url(Target target, String database) {
    return admin(target).named(database).as("app").url();
  }

  @Override
  public void close() {
    servers.values().forEach(DatabaseServer::close);
  }
}
