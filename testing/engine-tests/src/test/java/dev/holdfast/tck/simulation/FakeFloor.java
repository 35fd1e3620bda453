package dev.holdfast.tck.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.FloorValue;
import dev.holdfast.store.ordered.SequenceFloor;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/** One client's access to the floor of an {@link EntryServer}. */
final class FakeFloor extends SequenceFloor {

  private final EntryServer server;
  private final String client;

  FakeFloor(EntryServer server, StoreContext context) {
    super(context, EntryServer.TIMEOUT);
    this.server = server;
    this.client = context.clientName();
  }

  /** Reads the floor as part of another call. */
  FloorValue current() {
    return observe(server.floor);
  }

  private CompletableFuture<FloorValue> call(Supplier<FloorValue> operation) {
    return server.call(client, EntryServer.TIMEOUT.toNanos(), operation).thenApply(this::observe);
  }

  @Override
  protected CompletableFuture<FloorValue> read() {
    // Like the real stores, it needs no call until the first raise.
    return server.floor.exists() ? call(() -> server.floor) : completedFuture(FloorValue.NONE);
  }

  @Override
  protected CompletableFuture<FloorValue> replace(FloorValue expected, String text) {
    return call(() -> {
      if (server.floor.version() == expected.version()) {
        long revision = server.nextRevision();
        server.floor = FloorValue.parse(text, revision, revision);
      }
      return server.floor;
    });
  }

  @Override
  protected CompletableFuture<Ticket> drawTicket(long session) {
    return server.call(
        client, EntryServer.TIMEOUT.toNanos(), () -> new Ticket(server.nextRevision(), current()));
  }

  @Override
  protected RuntimeException refused(String reason) {
    return new IllegalStateException(reason);
  }

  @Override
  protected RuntimeException unavailable(String reason) {
    return server.unavailable();
  }
}
