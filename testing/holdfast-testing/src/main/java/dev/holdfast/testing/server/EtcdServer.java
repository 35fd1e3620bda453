package dev.holdfast.testing.server;

import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;

/**
 * A real etcd process on free loopback ports, with its own folder: standalone, or a member of an
 * {@link EtcdCluster}.
 *
 * <p>The binary comes from the system property {@code holdfast.test.etcd}, the environment variable
 * {@code HOLDFAST_TEST_ETCD}, or {@code etcd} on the PATH, in that order.
 *
 * <p>It is killed when this JVM exits. Only one thread at a time may start, stop or restart it.
 */
public final class EtcdServer implements AutoCloseable {

  private static final String HOST = "127.0.0.1";
  private static final Duration READY_TIMEOUT = Duration.ofSeconds(60);
  private static final int BIND_ATTEMPTS_MAX = 10;

  private static final String FOLDER_PREFIX = "holdfast-etcd-";

  static final String BINARY =
      System.getProperty(
          "holdfast.test.etcd", System.getenv().getOrDefault("HOLDFAST_TEST_ETCD", "etcd"));

  private final String name;
  private final Path folder;
  private final List<String> options;
  private final @Nullable TestCertificates certificates;
  private String extraClientUrls = "";
  private int port;
  private int peerPort;
  private ServerProcess process;

  EtcdServer(
      String name,
      Path folder,
      int port,
      int peerPort,
      List<String> options,
      @Nullable TestCertificates certificates)
      throws IOException {
    this.certificates = certificates;
    this.name = name;
    this.folder = folder;
    this.options = List.copyOf(options);
    this.port = port;
    this.peerPort = peerPort;
    this.process = launch();
  }

  static Path createFolder() throws IOException {
    return TmpfsFolder.create(FOLDER_PREFIX);
  }

  /** Starts a single-member etcd. */
  public static EtcdServer start() {
    return start(null);
  }

  /**
   * Starts a single-member etcd.
   *
   * @param certificates if not null, the server uses TLS and requires client certificates
   */
  public static EtcdServer start(@Nullable TestCertificates certificates) {
    try {
      return start(createFolder(), certificates);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a single-member etcd with additional flags, such as {@code --max-txn-ops=16}. */
  public static EtcdServer startWith(String... flags) {
    try {
      return start(createFolder(), null, flags);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Starts a single-member etcd that syncs each write to disk, as in production. */
  public static EtcdServer startOnDisk() {
    try {
      return start(Files.createTempDirectory(FOLDER_PREFIX), null);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  private static EtcdServer start(
      Path folder, @Nullable TestCertificates certificates, String... flags) throws IOException {
    EtcdServer server =
        new EtcdServer("alone", folder, Ports.free(), Ports.free(), List.of(flags), certificates);
    try {
      server.awaitFirstStart();
      return server;
    } catch (IOException | RuntimeException | Error e) {
      server.close();
      throw e;
    }
  }

  /**
   * Retries on other ports if another process has bound one since it was chosen. Any other failure
   * is an error.
   */
  private void awaitFirstStart() throws IOException {
    for (int attempt = 1; !awaitReady(); attempt++) {
      if (attempt == BIND_ATTEMPTS_MAX || !process.logTail().contains("address already in use")) {
        throw new IllegalStateException("The server did not start:\n" + process.logTail());
      }
      port = Ports.free();
      peerPort = Ports.free();
      FileTree.delete(folder);
      Files.createDirectory(folder);
      process = launch();
    }
  }

  private ServerProcess launch() throws IOException {
    List<String> command = new ArrayList<>();
    command.add(BINARY);
    command.addAll(List.of("--name", name, "--data-dir", folder.resolve("data").toString()));
    String clientUrl = scheme() + "://" + HOST + ":" + port;
    command.addAll(
        List.of(
            "--listen-client-urls",
            clientUrl + extraClientUrls,
            "--advertise-client-urls",
            clientUrl));
    command.addAll(List.of("--listen-peer-urls", peerUrl(peerPort)));
    command.addAll(List.of("--initial-advertise-peer-urls", peerUrl(peerPort)));
    command.addAll(List.of("--log-level", "warn", "--logger", "zap"));
    if (options.stream().noneMatch("--initial-cluster"::equals)) {
      command.addAll(List.of("--initial-cluster", name + "=" + peerUrl(peerPort)));
    }
    if (certificates != null) {
      command.addAll(List.of("--cert-file", certificates.serverCertificate().toString()));
      command.addAll(List.of("--key-file", certificates.serverKey().toString()));
      command.addAll(List.of("--trusted-ca-file", certificates.caCertificate().toString()));
      command.add("--client-cert-auth");
    }
    command.addAll(options);
    return ServerProcess.start("etcd-" + name, command, folder);
  }

  private String scheme() {
    return certificates == null ? "http" : "https";
  }

  static String peerUrl(int peerPort) {
    return "http://" + HOST + ":" + peerPort;
  }

  boolean awaitReady() {
    return process.awaitReady(READY_TIMEOUT, this::hasLeader);
  }

  private boolean hasLeader() {
    try {
      return !raw().leader().equals("0");
    } catch (UncheckedIOException e) {
      return false;
    }
  }

  /** The client endpoint as {@code host:port}; it stays the same across restarts. */
  public String hostAndPort() {
    return HOST + ":" + port;
  }

  /** The client port. */
  public int port() {
    return port;
  }

  /** The {@code etcd://} or {@code etcds://} address. */
  public String uri() {
    return (certificates == null ? "etcd://" : "etcds://") + hostAndPort();
  }

  /** Returns an unauthenticated client that bypasses the library. */
  public RawEtcd raw() {
    try {
      return new RawEtcd(
          scheme() + "://" + hostAndPort(),
          certificates == null ? null : certificates.clientContext());
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Pauses the process (SIGSTOP); connections stay open but receive no responses. */
  public void pause() {
    process.child().pause();
  }

  /** Resumes a paused server (SIGCONT). */
  public void resume() {
    process.child().resume();
  }

  /** Kills the server (SIGKILL). */
  public void kill() {
    process.child().kill();
  }

  /** Adds a client endpoint on the loopback interface, effective from the next restart. */
  public void alsoListenOn(String hostAndPort) {
    extraClientUrls += "," + scheme() + "://" + hostAndPort;
  }

  /** Restarts a killed server with the same ports and data. Does not wait until it is ready. */
  public void restart() {
    try {
      process = launch();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }

  /** Saves a snapshot with {@code etcdctl}, and returns its file, which {@link #close} deletes. */
  public Path saveSnapshot() {
    Path snapshot = folder.resolve("snapshot-" + UUID.randomUUID());
    etcdctl("--endpoints", hostAndPort(), "snapshot", "save", snapshot.toString());
    return snapshot;
  }

  /**
   * Kills a single-member etcd, replaces its data with a snapshot, and waits until it serves again
   * on the same ports. Its revision falls back to that of the snapshot.
   */
  public void restoreSnapshot(Path snapshot) {
    kill();
    Path data = folder.resolve("data");
    try {
      FileTree.delete(data);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
    etcdctl(
        "snapshot",
        "restore",
        snapshot.toString(),
        "--name=" + name,
        "--data-dir=" + data,
        "--initial-cluster=" + name + "=" + peerUrl(peerPort),
        "--initial-advertise-peer-urls=" + peerUrl(peerPort));
    restart();
    if (!awaitReady()) {
      throw new IllegalStateException("The restored server did not start:\n" + logTail());
    }
  }

  private void etcdctl(String... arguments) {
    Path log = folder.resolve("etcdctl.log");
    ProcessBuilder builder = new ProcessBuilder(Executables.find("etcdctl", "etcd-client"));
    builder.command().addAll(List.of(arguments));
    builder.environment().put("ETCDCTL_API", "3");
    try {
      Process etcdctl = builder.redirectErrorStream(true).redirectOutput(log.toFile()).start();
      try {
        if (!etcdctl.waitFor(READY_TIMEOUT.toSeconds(), TimeUnit.SECONDS)
            || etcdctl.exitValue() != 0) {
          throw new IllegalStateException("etcdctl failed:\n" + Files.readString(log));
        }
      } finally {
        etcdctl.destroyForcibly();
      }
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      throw new IllegalStateException(e);
    }
  }

  /** The last lines of the server's log. */
  public String logTail() {
    return process.logTail();
  }

  /** Kills the server and deletes its folder. */
  @Override
  public void close() {
    process.close();
    try {
      FileTree.delete(folder);
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
