package dev.holdfast.spi;

import java.util.Optional;

/**
 * The client's identity and services, as provided to its store.
 *
 * @param clientName the client's name, for display
 * @param host the machine's name, for display
 * @param pid the process id, for display
 * @param time the clocks
 * @param scheduler the timer
 * @param tls overrides the certificates in the address; empty for none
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
   * Escapes the names, as {@link DisplayText} describes.
   *
   * @param clientName the client's name, for display
   * @param host the machine's name, for display
   * @param pid the process id, for display
   * @param time the clocks
   * @param scheduler the timer
   * @param tls overrides the certificates in the address; empty for none
   * @param credentials overrides the credentials in the address; empty for none
   */
  public StoreContext {
    clientName = DisplayText.escape(clientName);
    host = DisplayText.escape(host);
  }

  /**
   * A context without a credentials source.
   *
   * @param clientName the client's name, for display
   * @param host the machine's name, for display
   * @param pid the process id, for display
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
   * @param clientName the client's name, for display
   * @param host the machine's name, for display
   * @param pid the process id, for display
   * @param time the clocks
   * @param scheduler the timer
   */
  public StoreContext(
      String clientName, String host, long pid, TimeSource time, Scheduler scheduler) {
    this(clientName, host, pid, time, scheduler, Optional.empty());
  }

  /**
   * Returns the certificates after checking that the address uses TLS.
   *
   * @param encrypted whether the address enables TLS
   * @return as {@link #tls}
   * @throws IllegalArgumentException if certificates are configured but TLS is not enabled
   */
  public Optional<TlsManagers> tlsFor(boolean encrypted) {
    if (tls.isPresent() && !encrypted) {
      throw new IllegalArgumentException(
          "TLS certificates are configured, but the address does not enable TLS; use a TLS scheme"
              + " such as rediss, etcds or zookeepers, or remove the certificates");
    }
    return tls;
  }
}
