package dev.holdfast.tck.steps;

import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import java.util.function.Supplier;

/** A real server, whose calls from one client can be intercepted. */
interface SteppedServer extends AutoCloseable {

  LockStore directStore(StoreContext context) throws Exception;

  /** Returns a store that asks {@code faults} before each call. The supplier may block. */
  LockStore interceptedStore(StoreContext context, Supplier<StepFault> faults) throws Exception;
}
