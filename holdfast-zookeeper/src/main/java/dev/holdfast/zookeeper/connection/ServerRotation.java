package dev.holdfast.zookeeper.connection;

import dev.holdfast.spi.Endpoint;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.util.Collection;
import java.util.List;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * Starts at a server known to be up, then rotates through all. Used by the client's send thread.
 */
final class ServerRotation implements HostProvider {

  // The default is a second per round, on top of the client's random backoff of up to a second.
  private static final long ROUND_DELAY_MILLIS = 50;

  private final StaticHostProvider all;
  private InetSocketAddress current;
  private boolean started;

  ServerRotation(List<Endpoint> endpoints, InetSocketAddress first) {
    all =
        new StaticHostProvider(
            endpoints.stream()
                .map(
                    endpoint ->
                        InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()))
                .toList());
    current = first;
  }

  @Override
  public int size() {
    return all.size();
  }

  @Override
  public InetSocketAddress next(long spinDelay) {
    if (started) {
      InetSocketAddress next = all.next(ROUND_DELAY_MILLIS);
      current = next.equals(current) ? all.next(0) : next;
    }
    started = true;
    return withFixedName(current);
  }

  /** SASL's reverse lookup would otherwise change the name that TLS verifies for an IP address. */
  private static InetSocketAddress withFixedName(InetSocketAddress server) {
    if (server.isUnresolved()) {
      return server;
    }
    try {
      return new InetSocketAddress(
          InetAddress.getByAddress(server.getHostString(), server.getAddress().getAddress()),
          server.getPort());
    } catch (UnknownHostException invalidLength) {
      throw new AssertionError(invalidLength);
    }
  }

  @Override
  public void onConnected() {
    all.onConnected();
  }

  @Override
  public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress host) {
    return all.updateServerList(servers, host);
  }
}
