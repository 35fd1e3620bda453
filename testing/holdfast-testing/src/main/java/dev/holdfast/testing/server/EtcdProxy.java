package dev.holdfast.testing.server;

import dev.holdfast.testing.process.ServerProcess;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

/** One of etcd's own proxies, on a free loopback port in front of a server without TLS. */
public final class EtcdProxy implements AutoCloseable {

  private static final String HOST = "127.0.0.1";

  private final int port = Ports.free();
  private final Path folder;
  private final ServerProcess process;

  private EtcdProxy(String kind, EtcdServer server) throws IOException {
    folder = EtcdServer.createFolder();
    List<String> command =
        List.of(
            EtcdServer.BINARY,
            kind,
            "start",
            "--endpoints=" + server.hostAndPort(),
            "--listen-addr=" + hostAndPort());
    process = ServerProcess.start("etcd-" + kind, command, folder);
  }

  /** Starts a {@code grpc-proxy} or a {@code gateway}. */
  public static EtcdProxy start(String kind, EtcdServer server) throws IOException {
    EtcdProxy proxy = new EtcdProxy(kind, server);
    if (!proxy.process.awaitReady(Duration.ofSeconds(60), proxy::isListening)) {
      try (proxy) {
        throw new IllegalStateException("The proxy did not start:\n" + proxy.process.logTail());
      }
    }
    return proxy;
  }

  private boolean isListening() {
    try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), port)) {
      return socket.isConnected();
    } catch (IOException notYet) {
      return false;
    }
  }

  /** The endpoint as {@code host:port}. */
  public String hostAndPort() {
    return HOST + ":" + port;
  }

  /** Kills the proxy and deletes its folder. */
  @Override
  public void close() throws IOException {
    process.close();
    FileTree.delete(folder);
  }
}
