package dev.holdfast.redis.crash;

import dev.holdfast.testing.proxy.Direction;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.RedisSentinel;
import java.time.Duration;
import java.util.List;
import java.util.stream.Collectors;

/** One client's own way to the sentinels. While it is blocked, the client finds no new primary. */
final class SentinelRoute implements AutoCloseable {

  private final List<TcpProxy> proxies;

  SentinelRoute(SentinelDeployment deployment) {
    proxies =
        deployment.group().sentinels().stream()
            .map(sentinel -> TcpProxy.ofBytes(sentinel.host(), sentinel.port()))
            .toList();
  }

  String uri() {
    return proxies.stream()
        .map(proxy -> proxy.host() + ":" + proxy.port())
        .collect(Collectors.joining(",", "redis-sentinel://", "/" + RedisSentinel.MASTER));
  }

  void block() {
    proxies.forEach(TcpProxy::blackHole);
  }

  void delay(Duration eachWay) {
    for (Direction direction : Direction.values()) {
      proxies.forEach(proxy -> proxy.delay(direction, eachWay));
    }
  }

  void unblock() {
    proxies.forEach(TcpProxy::heal);
  }

  @Override
  public void close() {
    proxies.forEach(TcpProxy::close);
  }
}
