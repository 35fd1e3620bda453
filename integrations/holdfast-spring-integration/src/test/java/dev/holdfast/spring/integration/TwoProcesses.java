package dev.holdfast.spring.integration;

import dev.holdfast.LockClient;
import dev.holdfast.testing.server.RedisServer;

/** A Redis server with two clients that simulate two processes. */
final class TwoProcesses implements AutoCloseable {

  private final RedisServer server = RedisServer.start();
  final LockClient one = LockClient.connect(server.uri());
  final LockClient other = LockClient.connect(server.uri());

  @Override
  public void close() {
    one.close();
    other.close();
    server.close();
  }
}
