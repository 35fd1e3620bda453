package dev.holdfast.redis.simulation;

import dev.holdfast.Lease;
import dev.holdfast.Permits;
import dev.holdfast.engine.queue.EngineLease;
import dev.holdfast.redis.simulation.RedisSimulation.Client;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/**
 * An exclusive lease, a read lease or permits, which the application has not yet released.
 *
 * @param validity the public {@code isHeld()}
 * @param remaining the public {@code remaining()}
 * @param process the server process that the client used when it got the lease
 */
record Holding(
    Client client,
    EngineLease lease,
    BooleanSupplier validity,
    Supplier<Duration> remaining,
    RedisProcess process) {

  static Holding of(Client client, Lease lease) {
    return of(client, lease, lease::isHeld, lease::remaining);
  }

  static Holding of(Client client, Permits permits) {
    return of(client, permits, permits::isHeld, permits::remaining);
  }

  private static Holding of(
      Client client, Object handle, BooleanSupplier validity, Supplier<Duration> remaining) {
    var reached = client.routes().get(0).serversReached;
    RedisProcess process = (RedisProcess) reached.get(reached.size() - 1);
    return new Holding(
        client, (EngineLease) PrivateFields.get(handle, "lease"), validity, remaining, process);
  }

  String name() {
    return lease.queue().resource().name();
  }

  boolean isHeld() {
    return validity.getAsBoolean();
  }

  boolean isPermits() {
    return lease.queue().resource().kind() == ResourceKind.SEMAPHORE;
  }

  boolean isExclusive() {
    return !isPermits() && lease.exclusive();
  }

  /** Whether these are two leases of one lock, and not both of readers. */
  boolean excludes(Holding other) {
    return lease != other.lease
        && name().equals(other.name())
        && (isExclusive() || other.isExclusive());
  }

  String mode() {
    return isPermits() ? "permits" : isExclusive() ? "exclusive" : "read";
  }

  @Override
  public String toString() {
    return "%s %s %s (%s from %s)"
        .formatted(
            client.name(),
            mode(),
            name(),
            isPermits() ? lease.units() : "token " + lease.token(),
            process);
  }
}
