package dev.holdfast.testing.server;

import dev.holdfast.testing.proxy.TcpProxy;

/**
 * A port for a server that has not started yet, and a proxy to it. A server can then announce the
 * proxy's port from its start, so that its peers never learn the real one.
 */
record ProxiedPort(int port, TcpProxy proxy) implements AutoCloseable {

  static ProxiedPort free() {
    return of(Ports.free());
  }

  static ProxiedPort of(int port) {
    return new ProxiedPort(port, TcpProxy.ofBytes("127.0.0.1", port));
  }

  /** Holds back a replica's link, which names the replica's port in its handshake. */
  void stallReplica(RedisServer replica) {
    String port = Integer.toString(replica.port());
    proxy.blackHoleClients("listening-port\r\n$" + port.length() + "\r\n" + port + "\r\n");
  }

  @Override
  public void close() {
    proxy.close();
  }
}
