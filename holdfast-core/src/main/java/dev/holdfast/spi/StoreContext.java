package dev.holdfast.spi;

import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.store.support.SlowStart;
import java.util.Optional;

/**
 * The client's identity and services, as provided to its store.
 *
 * @param clientName the client's name, for display
 * @param host the machine's name, for display
 * @param pid the process id, for display
 * @param time the clocks
 * @param scheduler the timer
 * @param threads the threads whose end the client awaits when it closes
 * @param slowStart the time that the JVM has spent on starting
 * @param tls overrides the certificates in the address; empty for none
 * @param credentials overrides the credentials in the address; empty for none
 */
public record StoreContext(
    String clientName,
    String host,
    long pid,
    TimeSource time,
    Scheduler scheduler,
    ClientThreads threads,
    SlowStart slowStart,
    Optional<TlsManagers> tls,
    Optional<CredentialsSource> credentials) {

  /**
   * A context that belongs to no client, and has no certificates or credentials.
   *
   * @param clientName the client's name, for display
   * @param host the machine's name, for display
   * @param pid the process id, for display
   * @param time the clocks
   * @param scheduler the timer
   */
  public StoreContext(
      String clientName, String host, long pid, TimeSource time, Scheduler scheduler) {
    this(
        clientName,
        host,
        pid,
        time,
        scheduler,
        new ClientThreads(),
        SlowStart.NONE,
        Optional.empty(),
        Optional.empty());
  }

  /** {@return this context without its certificates and credentials} */
  public StoreContext withoutSecrets() {
    return new StoreContext(
        clientName,
        host,
        pid,
        time,
        scheduler,
        threads,
        slowStart,
        Optional.empty(),
        Optional.empty());
  }

  /** {@return a scheduler for timeouts, whose delays exclude a slow start} */
  public Scheduler timeouts() {
    return slowStart.timeouts(scheduler);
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
