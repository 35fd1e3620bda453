package dev.holdfast.redis.driver;

import io.lettuce.core.RedisURI;
import io.lettuce.core.resource.SocketAddressResolver;
import io.netty.util.NetUtil;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.time.Duration;

/**
 * A URI that is pinned to one address of its host. The driver would otherwise always use the first
 * address.
 */
public final class ResolvedUri extends RedisURI {

  private static final long serialVersionUID = 1;

  /** Makes the driver connect to the pinned address. */
  static final SocketAddressResolver RESOLVER =
      new SocketAddressResolver() {
        @Override
        public SocketAddress resolve(RedisURI uri) {
          return uri instanceof ResolvedUri resolved ? resolved.address : super.resolve(uri);
        }
      };

  private final InetSocketAddress address;
  private final String user;

  ResolvedUri(InetSocketAddress address, String user, Duration timeout) {
    super(address.getHostString(), address.getPort(), timeout);
    this.address = address;
    this.user = user;
  }

  /** The user that logs in; empty for the default user. */
  String user() {
    return user;
  }

  public boolean isLoopback() {
    // An IP address is not looked up.
    InetAddress ip =
        address.isUnresolved()
            ? NetUtil.createInetAddressFromIpAddressString(address.getHostString())
            : address.getAddress();
    return ip != null && ip.isLoopbackAddress();
  }

  InetSocketAddress address() {
    return address;
  }
}
