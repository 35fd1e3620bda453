package dev.holdfast.zookeeper;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooDefs.OpCode;
import org.apache.zookeeper.server.ContainerManager;
import org.apache.zookeeper.server.DataTree;
import org.apache.zookeeper.server.Request;
import org.apache.zookeeper.server.ServerCnxnFactory;
import org.apache.zookeeper.server.ZooKeeperServer;

/** A real standalone server in this JVM, for tests that inspect or change its internals. */
public final class InProcessServer extends ZooKeeperServer implements AutoCloseable {
  private final Path folder;
  private final ServerCnxnFactory connections;
  private volatile Consumer<Request> observer = request -> {};
  private volatile CompletableFuture<Runnable> delayed =
      CompletableFuture.completedFuture(() -> {});

  private InProcessServer(Path folder) throws IOException {
    super(folder.toFile(), folder.toFile(), 100);
    this.folder = folder;
    setMaxSessionTimeout(86_400_000);
    // A server id above 127 makes session ids negative. Tests that use an ensemble cover positive
    // ids.
    setCreateSessionTrackerServerId(200);
    connections =
        ServerCnxnFactory.createFactory(
            new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
  }

  public static InProcessServer start() {
    System.setProperty("zookeeper.forceSync", "no");
    System.setProperty("zookeeper.nio.numWorkerThreads", "0");
    try {
      InProcessServer server = new InProcessServer(Files.createTempDirectory("zookeeper"));
      server.connections.startup(server);
      return server;
    } catch (IOException | InterruptedException failure) {
      throw new IllegalStateException(failure);
    }
  }

  public String hostAndPort() {
    return "127.0.0.1:" + getClientPort();
  }

  public DataTree tree() {
    return getZKDatabase().getDataTree();
  }

  /** Sets a callback that receives each request before it is processed. */
  public void observe(Consumer<Request> next) {
    observer = next;
  }

  /**
   * Holds back the next transaction. The future completes when it arrives, with a task that lets
   * the server process it.
   */
  public CompletableFuture<Runnable> delayNextTransaction() {
    delayed = new CompletableFuture<>();
    return delayed;
  }

  @Override
  public void submitRequestNow(Request request) {
    observer.accept(request);
    if (request.type != OpCode.multi || !delayed.complete(() -> super.submitRequestNow(request))) {
      super.submitRequestNow(request);
    }
  }

  /** Runs one pass of the server's container cleanup. */
  public void reapContainers() throws InterruptedException {
    ContainerManager reaper =
        new ContainerManager(getZKDatabase(), firstProcessor, 1, Integer.MAX_VALUE);
    reaper.checkContainers();
    reaper.stop();
  }

  @Override
  public void close() {
    connections.shutdown();
    try (Stream<Path> files = Files.walk(folder)) {
      getTxnLogFactory().close();
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    } catch (IOException failure) {
      throw new UncheckedIOException(failure);
    }
  }
}
