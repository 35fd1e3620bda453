package dev.holdfast.benchmarks.network;

import dev.holdfast.benchmarks.measure.Histograms;
import java.io.IOException;
import java.net.ServerSocket;
import java.net.Socket;
import java.time.Duration;
import org.HdrHistogram.Histogram;

/**
 * The measured round-trip times of one byte over an otherwise idle loopback connection.
 *
 * @param direct without the proxy
 * @param delayed through a {@link DelayProxy}
 */
public record RoundTrip(Histogram direct, Histogram delayed) {

  private static final Duration SAMPLE_TIME = Duration.ofMillis(300);
  private static final Duration READ_WAIT_MAX = Duration.ofSeconds(30);

  /** Measures for about a second. */
  public static RoundTrip measure(Duration delay) throws IOException {
    try (ServerSocket listener = new ServerSocket(0, 1, DelayProxy.LOOPBACK);
        DelayProxy proxy = new DelayProxy()) {
      int timeoutMillis = Math.toIntExact(READ_WAIT_MAX.plus(delay).toMillis());
      listener.setSoTimeout(timeoutMillis);
      int proxyPort = proxy.route(listener.getLocalPort());
      // Lets the JIT compile the proxy.
      sample(listener, proxyPort, timeoutMillis);
      proxy.setDelay(delay);
      return new RoundTrip(
          sample(listener, listener.getLocalPort(), timeoutMillis),
          sample(listener, proxyPort, timeoutMillis));
    }
  }

  private static Histogram sample(ServerSocket listener, int port, int timeoutMillis)
      throws IOException {
    try (Socket client = new Socket(DelayProxy.LOOPBACK, port);
        Socket server = listener.accept()) {
      for (Socket socket : new Socket[] {client, server}) {
        socket.setTcpNoDelay(true);
        socket.setSoTimeout(timeoutMillis);
      }
      Histogram times = Histograms.create();
      long end = System.nanoTime() + SAMPLE_TIME.toNanos();
      do {
        long start = System.nanoTime();
        transmit(client, server);
        transmit(server, client);
        times.recordValue(System.nanoTime() - start);
      } while (System.nanoTime() - end < 0);
      return times;
    }
  }

  private static void transmit(Socket from, Socket to) throws IOException {
    from.getOutputStream().write(0);
    if (to.getInputStream().read() < 0) {
      throw new IOException("The proxy closed the connection");
    }
  }
}
