package dev.holdfast.spi;

import java.util.Optional;

/**
 * What a store shares with its client.
 *
 * @param clientName the client's name, for people
 * @param host the machine's name, for people
 * @param pid the process id, for people
 * @param time the clocks
 * @param scheduler the timer
 * @param tls certificates that win over those that the address names; empty for none
 * @param credentials overrides the credentials in the address; empty for none
 */
public record StoreContext(
    String clientName,
    String host,
    long pid,
    TimeSource time,
    Scheduler scheduler,
    Optional<TlsManagers> tls,
    Optional<CredentialsSource> credentials) {

  /**
   * A context without a credentials source.
   *
   * @param clientName the client's name, for people
   * @param host the machine's name, for people
   * @param pid the process id, for people
   * @param time the clocks
   * @param scheduler the timer
   * @param tls certificates that override those in the address; empty for none
   */
  public StoreContext(
      String clientName,
      String host,
      long pid,
      TimeSource time,
      Scheduler scheduler,
      Optional<TlsManagers> tls) {
    this(clientName, host, pid, time, scheduler, tls, Optional.empty());
  }

  /**
   * A context without certificates.
   *
   * @param clientName the client's name, for people
   * @param host the machine's name, for people
   * @param pid the process id, for people
   * @param time the clocks
   * @param scheduler the timer
   */
  public StoreContext(
      String clientName, String host, long pid, TimeSource time, Scheduler scheduler) {
    this(clientName, host, pid, time, scheduler, Optional.empty());
  }

  /**
   * The certificates for an address.
   *
   * @param encrypted whether the address asks for TLS
   * @return as {@link #tls}
   * @throws IllegalArgumentException if there are some, and the address asks for no TLS
   */
  public Optional<TlsManagers> tlsFor(boolean encrypted) {
    if (tls.isPresent() && !encrypted) {
      throw new IllegalArgumentException(
          "There are certificates for TLS, and the address asks for none: write rediss in place of"
              + " redis or etcds in place of etcd, or leave the certificates out");
    }
    return tls;
  }
}
