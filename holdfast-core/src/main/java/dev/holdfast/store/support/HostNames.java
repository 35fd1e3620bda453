package dev.holdfast.store.support;

import java.net.Inet6Address;
import java.net.InetAddress;
import java.net.UnknownHostException;
import javax.net.ssl.SNIHostName;

/** Handles host names that resolvers accept, but the JDK's URIs and TLS may not. */
public final class HostNames {

  private HostNames() {}

  /** Returns the address with this host name, and with its IPv6 zone. Looks nothing up. */
  public static InetAddress attach(String host, InetAddress address) {
    try {
      return address instanceof Inet6Address v6 && v6.getScopeId() != 0
          ? Inet6Address.getByAddress(host, v6.getAddress(), v6.getScopeId())
          : InetAddress.getByAddress(host, address.getAddress());
    } catch (UnknownHostException invalidLength) {
      throw new AssertionError(invalidLength);
    }
  }

  /**
   * Whether the JDK's TLS rejects this name, as it does one with an underscore. False for an IP
   * address.
   */
  public static boolean isRejectedByTls(String host) {
    try {
      var _ = new SNIHostName(withoutFinalDot(host));
      return false;
    } catch (IllegalArgumentException rejected) {
      return !host.contains(":");
    }
  }

  static String withoutFinalDot(String host) {
    return host.endsWith(".") ? host.substring(0, host.length() - 1) : host;
  }
}
