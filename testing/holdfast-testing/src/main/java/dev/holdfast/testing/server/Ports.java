package dev.holdfast.testing.server;

import java.io.IOException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;

/**
 * Allocates free loopback ports.
 *
 * <p>Ports come from below the ephemeral range. If a server used an ephemeral port, the kernel
 * could assign that port to a client while the server restarts. A client that keeps reconnecting
 * could even connect to itself.
 *
 * <p>No port is allocated twice, even across JVMs. A port can be in use although nothing listens on
 * it: a server may be down, and a ZooKeeper member binds its quorum port only when it becomes the
 * leader.
 */
public final class Ports {

  private static final int PORT_MIN = 10_000;
  // Exclusive upper bound. A Redis Cluster node also listens on its port plus 10,000, which must
  // lie outside this range.
  private static final int PORT_LIMIT = 20_000;
  private static final int EPHEMERAL_START_DEFAULT = 32_768;
  private static final int ATTEMPTS_MAX = 200;

  // Each allocated TCP port is claimed by binding the UDP port of the same number until this JVM
  // exits. Other test JVMs then fail to claim it.
  private static final Queue<DatagramSocket> RESERVED = new ConcurrentLinkedQueue<>();

  private Ports() {}

  /**
   * Returns a port that is currently unused. An unrelated program may still bind it before the
   * caller does.
   */
  public static int free() {
    int limit = Math.min(PORT_LIMIT, ephemeralRangeStart());
    for (int attempt = 0; attempt < ATTEMPTS_MAX; attempt++) {
      int port = ThreadLocalRandom.current().nextInt(PORT_MIN, limit);
      if (reserve(port) && isFree(port)) {
        return port;
      }
    }
    throw new IllegalStateException(
        "No free port between %d and %d in %d tries".formatted(PORT_MIN, limit, ATTEMPTS_MAX));
  }

  static boolean reserve(int port) {
    try {
      return RESERVED.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
    } catch (IOException inUse) {
      return false;
    }
  }

  static boolean isFree(int port) {
    try (ServerSocket socket = new ServerSocket()) {
      socket.setReuseAddress(true);
      socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port));
      return true;
    } catch (IOException e) {
      return false;
    }
  }

  private static int ephemeralRangeStart() {
    try {
      String range = Files.readString(Path.of("/proc/sys/net/ipv4/ip_local_port_range"));
      int lowest = Integer.parseInt(range.strip().split("\\s+", -1)[0]);
      return lowest > PORT_MIN + 1_000 ? lowest : EPHEMERAL_START_DEFAULT;
    } catch (IOException | NumberFormatException e) {
      return EPHEMERAL_START_DEFAULT;
    }
  }
}
