package dev.holdfast.testing.server;

import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.stream.Stream;

/**
 * A real database server on a free loopback port, with its own folder.
 *
 * <p>It is killed when this JVM exits. Startup takes seconds, so tests use {@link SharedServers}
 * and separate tables.
 */
public final class DatabaseServer implements AutoCloseable {

  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final Duration EXIT_TIMEOUT = Duration.ofSeconds(60);
  private static final int BIND_ATTEMPTS_MAX = 10;
  private static final String FOLDER_PREFIX = "holdfast-database-";

  private final DatabaseProgram program;
  private final Path folder;
  private final List<String> options;
  private int port;
  private int launches;
  private ServerProcess process;

  private DatabaseServer(
      DatabaseProgram program,
      List<String> options,
      Function<Path, List<String>> initCommand,
      Map<String, String> files,
      boolean onDisk)
      throws IOException {
    this.program = program;
    this.options = new ArrayList<>(options);
    this.folder =
        onDisk ? Files.createTempDirectory(FOLDER_PREFIX) : TmpfsFolder.create(FOLDER_PREFIX);
    Path data = Files.createDirectory(folder.resolve("data"));
    // PostgreSQL requires a data folder that only its owner can access, and pg_basebackup does not
    // set these permissions.
    Files.setPosixFilePermissions(data, PosixFilePermissions.fromString("rwx------"));
    if (program.runsUnprivileged()) {
      UnprivilegedUser.chown(folder);
      UnprivilegedUser.chown(data);
    }
    try {
      initialize(initCommand.apply(data));
      for (Map.Entry<String, String> file : files.entrySet()) {
        Path path = Files.writeString(data.resolve(file.getKey()), file.getValue());
        // PostgreSQL refuses a private key that others can read.
        Files.setPosixFilePermissions(path, PosixFilePermissions.fromString("rw-------"));
        if (program.runsUnprivileged()) {
          UnprivilegedUser.chown(path);
        }
      }
    } catch (IOException | RuntimeException | Error e) {
      FileTree.delete(folder);
      throw e;
    }
    this.port = Ports.free();
    this.process = launch();
  }

  /** Starts a server with an empty database. */
  public static DatabaseServer start(DatabaseProgram program) {
    return startWith(program);
  }

  /** Starts a server with further options of the form {@code --name=value}. */
  public static DatabaseServer startWith(DatabaseProgram program, String... options) {
    return start(program, List.of(options), program::initCommand);
  }

  /**
   * Starts a server that checks the passwords and privileges of the users that a test creates. The
   * user of {@link #jdbcUrl} still needs no password.
   */
  public static DatabaseServer startWithLogins(DatabaseProgram program, String... options) {
    return switch (program) {
      case POSTGRESQL -> {
        String logins =
            "host all holdfast 127.0.0.1/32 trust\nhost all all 127.0.0.1/32 scram-sha-256\n";
        yield start(program, List.of(options), program::initCommand, Map.of("pg_hba.conf", logins));
      }
      case MARIADB ->
          start(
              program,
              Stream.concat(Stream.of("--skip-grant-tables=OFF"), Stream.of(options)).toList(),
              data ->
                  List.of(
                      program.findExecutable("mariadb-install-db"),
                      "--no-defaults",
                      "--datadir=" + data,
                      "--tmpdir=" + data.getParent(),
                      "--auth-root-authentication-method=normal",
                      "--skip-test-db",
                      "--skip-name-resolve",
                      "--innodb-log-file-size=4M",
                      "--innodb-flush-method=nosync",
                      "--innodb-flush-log-at-trx-commit=0"));
      case MYSQL -> startWith(program, options);
    };
  }

  /** Starts a server that accepts connections both with and without TLS. */
  public static DatabaseServer startWithTls(DatabaseProgram program, TestCertificates certificates)
      throws IOException {
    return start(
        program,
        program == DatabaseProgram.POSTGRESQL
            ? List.of("--ssl=on")
            : List.of("--ssl-cert=server.crt", "--ssl-key=server.key"),
        program::initCommand,
        Map.of(
            "server.crt", Files.readString(certificates.serverCertificate()),
            "server.key", Files.readString(certificates.serverKey())));
  }

  /** Starts a server that syncs every commit, as it does by default in production. */
  public static DatabaseServer startDurable(DatabaseProgram program, String... options) {
    return start(program, durable(program, options), program::initCommand);
  }

  /** Starts a durable server whose files are never in memory, so that benchmarks pay for syncs. */
  public static DatabaseServer startOnDisk(DatabaseProgram program, String... options) {
    return start(
        program, durable(program, options), program::initCommand, Map.of(), /* onDisk= */ true);
  }

  private static List<String> durable(DatabaseProgram program, String... options) {
    return Stream.concat(program.durableOptions().stream(), Stream.of(options)).toList();
  }

  /**
   * Starts a hot standby of this PostgreSQL server, which streams its changes asynchronously.
   *
   * <p>The standby begins with everything that was committed before this call. Later commits can
   * take a few hundred milliseconds to arrive, so tests must wait for them. Close the standby
   * before this server.
   *
   * @return the running, read-only standby
   */
  public DatabaseServer startStandby() {
    if (program != DatabaseProgram.POSTGRESQL) {
      throw new UnsupportedOperationException("Only PostgreSQL has a standby, not " + program);
    }
    return start(
        program,
        options,
        data ->
            List.of(
                program.findExecutable("pg_basebackup"),
                "--pgdata=" + data,
                "--host=127.0.0.1",
                "--port=" + port,
                "--username=holdfast",
                "--write-recovery-conf",
                "--checkpoint=fast",
                "--no-sync"));
  }

  private static DatabaseServer start(
      DatabaseProgram program, List<String> options, Function<Path, List<String>> initCommand) {
    return start(program, options, initCommand, Map.of());
  }

  /**
   * Starts a server. {@code files} maps file names to their contents; these files are written to
   * the data folder after it is initialized.
   */
  private static DatabaseServer start(
      DatabaseProgram program,
      List<String> options,
      Function<Path, List<String>> initCommand,
      Map<String, String> files) {
    return start(program, options, initCommand, files, /* onDisk= */ false);
  }

  private static DatabaseServer start(
      DatabaseProgram program,
      List<String> options,
      Function<Path, List<String>> initCommand,
      Map<String, String> files,
      boolean onDisk) {
    DatabaseServer server;
    try {
      server = new DatabaseServer(program, options, initCommand, files, onDisk);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    try {
      server.awaitStart();
      return server;
    } catch (IOException e) {
      server.close();
      throw new UncheckedIOException(e);
    } catch (RuntimeException | Error e) {
      server.close();
      throw e;
    }
  }

  private void initialize(List<String> initCommand) throws IOException {
    if (initCommand.isEmpty()) {
      return;
    }
    try (ServerProcess init = start("prepare", initCommand)) {
      int code = init.child().awaitExit(READY_TIMEOUT);
      if (code != 0) {
        throw new IllegalStateException(
            "%s exited with code %d:\n%s".formatted(initCommand, code, init.logTail()));
      }
    }
  }

  private ServerProcess launch() throws IOException {
    List<String> command = new ArrayList<>(program.command(folder.resolve("data"), port));
    command.addAll(options);
    // Each launch has its own log, so that an earlier ready message does not count.
    return start(program + "-" + port + "-" + ++launches, command);
  }

  private ServerProcess start(String name, List<String> command) throws IOException {
    return ServerProcess.start(
        name, program.runsUnprivileged() ? UnprivilegedUser.command(command) : command, folder);
  }

  /**
   * Another process may bind the port after it was chosen. The server then exits, and is retried on
   * another port.
   */
  private void awaitStart() throws IOException {
    for (int attempt = 1; !isReady(); attempt++) {
      if (attempt == BIND_ATTEMPTS_MAX) {
        throw new IllegalStateException("The server did not start:\n" + process.logTail());
      }
      port = Ports.free();
      process = launch();
    }
  }

  private boolean isReady() {
    return process.awaitReady(
        READY_TIMEOUT, () -> process.logTail().contains(program.readyMessage()));
  }

  /** The JDBC URL, for a user with all privileges. */
  public String jdbcUrl() {
    return program.jdbcUrl(port);
  }

  /** Runs statements as the user of {@link #jdbcUrl}. */
  public RawDatabase raw() {
    return new RawDatabase(jdbcUrl());
  }

  public DatabaseProgram program() {
    return program;
  }

  public int port() {
    return port;
  }

  /** Stops the server without a shutdown checkpoint, and keeps its data. */
  public void crash() {
    if (process.child().isAlive()) {
      try {
        process.child().signal(program.stopSignal());
      } catch (IllegalStateException alreadyExited) {
        // At JVM exit another shutdown hook may have killed it first; the wait below confirms that.
      }
      process.child().awaitExit(EXIT_TIMEOUT);
    }
    process.close();
  }

  /** Stops the server in order, with the signal that its service manager sends. */
  public void shutDown() {
    process.child().signal(program == DatabaseProgram.POSTGRESQL ? "INT" : "TERM");
    process.child().awaitExit(EXIT_TIMEOUT);
  }

  /** Starts a stopped server on the same port, and waits until it has recovered. */
  public void restart() {
    try {
      process = launch();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    if (!isReady()) {
      throw new IllegalStateException("The server did not restart:\n" + process.logTail());
    }
  }

  /** Like {@link #restart}, with further options from now on. */
  public void restartWith(String... further) {
    options.addAll(List.of(further));
    restart();
  }

  Path folder() {
    return folder;
  }

  /** The last lines of the server's log. */
  public String logTail() {
    return process.logTail();
  }

  /** Stops the server and deletes its folder. */
  @Override
  public void close() {
    crash();
    try {
      FileTree.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
