package dev.holdfast.testing.server;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.ChildProcess;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/** Runs a server's own command-line tool, as an administrator would. */
public final class AdminTool {
  private static final Duration TIMEOUT = Duration.ofMinutes(2);

  private final List<String> prefix;

  private AdminTool(String program, String... options) {
    prefix = Stream.concat(Stream.of(program), Stream.of(options)).toList();
  }

  /** Returns {@code redis-cli} for a server without TLS or password. */
  public static AdminTool redisCli(RedisServer server) {
    return new AdminTool(
        Executables.find("redis-cli", "redis-tools"),
        "-e",
        "-h",
        server.host(),
        "-p",
        Integer.toString(server.port()));
  }

  /** Returns {@code etcdctl} for a server without TLS. */
  public static AdminTool etcdctl(EtcdServer server) {
    return new AdminTool(
        Executables.find("etcdctl", "etcd-client"),
        "--command-timeout=30s",
        "--dial-timeout=30s",
        "--endpoints=" + server.hostAndPort());
  }

  /** Returns a database's client program, such as {@code pg_dump}, with all privileges. */
  public static AdminTool of(DatabaseServer server, String tool) {
    String host = "--host=127.0.0.1";
    String port = "--port=" + server.port();
    return switch (server.program()) {
      case POSTGRESQL ->
          new AdminTool(server.program().findExecutable(tool), host, port, "--username=holdfast");
      case MARIADB ->
          new AdminTool(
              Executables.find(tool, "mariadb-client"), "--no-defaults", host, port, "--user=root");
      case MYSQL -> {
        String client = System.getenv().getOrDefault("HOLDFAST_TEST_MYSQL_CLIENT", "");
        Prerequisites.assume(!client.isEmpty(), "HOLDFAST_TEST_MYSQL_CLIENT is not set");
        yield new AdminTool(
            Path.of(client).resolveSibling(tool).toString(),
            "--no-defaults",
            host,
            port,
            "--user=root");
      }
    };
  }

  /** Returns the tool's output, or throws if its exit code is not 0. */
  public String run(String... arguments) throws IOException {
    return runWithInput(Path.of("/dev/null"), arguments);
  }

  /** Like {@link #run}, with a file as standard input. */
  public String runWithInput(Path input, String... arguments) throws IOException {
    List<String> command = Stream.concat(prefix.stream(), Stream.of(arguments)).toList();
    Path log = Files.createTempFile("holdfast-tool-", ".log");
    try {
      ChildProcess process =
          ChildProcess.start(
              prefix.get(0),
              new ProcessBuilder(command)
                  .redirectInput(input.toFile())
                  .redirectErrorStream(true)
                  .redirectOutput(log.toFile()));
      try {
        int code = process.awaitExit(TIMEOUT);
        String output = new String(Files.readAllBytes(log), StandardCharsets.UTF_8);
        if (code != 0) {
          throw new IllegalStateException(command + " exited with code " + code + ":\n" + output);
        }
        return output;
      } finally {
        process.kill();
      }
    } finally {
      Files.delete(log);
    }
  }
}
