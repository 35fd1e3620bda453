package dev.holdfast.zookeeper.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.HostNames;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.IntSupplier;
import org.apache.zookeeper.client.HostProvider;
import org.apache.zookeeper.client.StaticHostProvider;

/**
 * Chooses the server for each connection attempt of the Apache ZooKeeper client: first a server
 * known to be up, then all in rotation. Used by that client's send thread.
 */
final class ServerRotation implements HostProvider {

  // The pause after all servers have been tried. The Apache client's default is one second, in
  // addition to its random backoff of up to a second.
  private static final long ROUND_DELAY_MILLIS = 50;

  // Limits a connection attempt to a third of the session timeout. A session is renewed three times
  // per timeout, so its locks survive one stalled attempt.
  private static final int ATTEMPTS_PER_SESSION_TIMEOUT_MIN = 3;

  private final StaticHostProvider allServers;
  private final long attemptTimeoutMillis;
  // Completed by the thread that constructs the client.
  private final CompletableFuture<IntSupplier> sessionTimeoutMillis = new CompletableFuture<>();
  private volatile InetSocketAddress current;
  private boolean started;

  ServerRotation(List<Endpoint> endpoints, InetSocketAddress first, Duration attemptTimeout) {
    allServers =
        new StaticHostProvider(
            endpoints.stream()
                .map(endpoint ->
                    InetSocketAddress.createUnresolved(endpoint.host(), endpoint.port()))
                .toList());
    current = first;
    attemptTimeoutMillis = attemptTimeout.toMillis();
  }

  /** Whether the latest attempt went to this server. May be called by any thread. */
  boolean isCurrent(Endpoint server) {
    return current.getHostString().equals(server.host()) && current.getPort() == server.port();
  }

  /** Supplies the session timeout that the server granted, in milliseconds. */
  void useSessionTimeout(IntSupplier millis) {
    sessionTimeoutMillis.complete(millis);
  }

  /**
   * Returns a value that may exceed the number of servers. The Apache client uses it only to
   * compute the timeout of a connection attempt: the session timeout divided by this value. With
   * the real number, a single unanswered handshake could take until the session expires. That
   * happens, for example, while a server is starting.
   */
  @Override
  public int size() {
    if (!started) {
      // The first attempt needs no limit here, because Connector applies the connect timeout to it.
      return allServers.size();
    }
    long attempts = (grantedMillis() + attemptTimeoutMillis - 1) / attemptTimeoutMillis;
    return (int) Math.max(attempts, Math.max(allServers.size(), ATTEMPTS_PER_SESSION_TIMEOUT_MIN));
  }

  /**
   * Returns the session timeout that the server granted, or 0 if it is unknown. Waits for {@link
   * #useSessionTimeout}, because the first handshake can finish just before the Apache client's
   * constructor returns.
   */
  private int grantedMillis() {
    try {
      return Blocking.get(sessionTimeoutMillis, attemptTimeoutMillis, TimeUnit.MILLISECONDS)
          .getAsInt();
    } catch (InterruptedException e) {
      Thread.currentThread().interrupt();
      return 0;
    } catch (ExecutionException | TimeoutException unknown) {
      return 0;
    }
  }

  @Override
  public InetSocketAddress next(long spinDelay) {
    if (started) {
      InetSocketAddress next = allServers.next(ROUND_DELAY_MILLIS);
      current = next.equals(current) ? allServers.next(0) : next;
    }
    started = true;
    return withFixedName(current);
  }

  /**
   * Pins the host name of an address. Otherwise SASL's reverse lookup of an IP address would change
   * the name that TLS verifies.
   */
  private static InetSocketAddress withFixedName(InetSocketAddress server) {
    if (server.isUnresolved()) {
      return server;
    }
    return new InetSocketAddress(
        HostNames.attach(server.getHostString(), server.getAddress()), server.getPort());
  }

  @Override
  public void onConnected() {
    allServers.onConnected();
  }

  @Override
  public boolean updateServerList(Collection<InetSocketAddress> servers, InetSocketAddress host) {
    return allServers.updateServerList(servers, host);
  }
}
