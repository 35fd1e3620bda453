package dev.holdfast.store.ordered;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static java.util.concurrent.CompletableFuture.failedFuture;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.codec.FloorValue;
import java.util.concurrent.CompletableFuture;

/** A token floor and its store's revision counter, which respond at once. */
final class ManualFloor extends SequenceFloor {

  long revision;
  FloorValue stored = FloorValue.NONE;
  boolean failsReads;
  Runnable beforeTicket = () -> {};

  /** How many of the next writes lose against another client's write. */
  int conflicts;

  ManualFloor(StoreContext context) {
    super(context, ofSeconds(2));
  }

  void raiseByAnotherClient(long floor) {
    write(stored.formatNext(floor, 0));
  }

  private void write(String text) {
    revision++;
    stored = FloorValue.parse(text, revision, revision);
  }

  @Override
  protected CompletableFuture<FloorValue> read() {
    return failsReads ? failedFuture(unavailable("injected")) : completedFuture(observe(stored));
  }

  @Override
  protected CompletableFuture<FloorValue> replace(FloorValue expected, String text) {
    if (conflicts > 0) {
      conflicts--;
      raiseByAnotherClient(0);
    }
    if (expected.version() == stored.version()) {
      write(text);
    }
    return completedFuture(observe(stored));
  }

  @Override
  protected CompletableFuture<Ticket> drawTicket(long session) {
    beforeTicket.run();
    return completedFuture(new Ticket(++revision, observe(stored)));
  }

  @Override
  protected RuntimeException refused(String reason) {
    return new StoreRefusedException(reason, "", "test", null);
  }

  @Override
  protected RuntimeException unavailable(String reason) {
    return new StoreUnavailableException(reason, "", "test", null);
  }
}
