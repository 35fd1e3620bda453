package dev.holdfast.testing.proxy;

import java.time.Duration;
import java.util.concurrent.CountDownLatch;

/**
 * A request that the proxy holds back until the test releases or discards it. All later data on its
 * connection waits behind it. The connection to the server stays open even if the client
 * disconnects, which simulates a late command from an old connection.
 */
public final class HeldRequest {

  private final FaultTrap trap;
  private final CountDownLatch decided = new CountDownLatch(1);
  private volatile boolean discarded;

  HeldRequest(FaultTrap trap) {
    this.trap = trap;
  }

  FaultTrap trap() {
    return trap;
  }

  /**
   * Waits until the proxy has received the request.
   *
   * @throws AssertionError on timeout
   */
  public void awaitIntercepted(Duration timeout) {
    trap.awaitTriggered(timeout);
  }

  /** Forwards the request, and the data after it, to the server. */
  public void release() {
    decided.countDown();
  }

  /** Discards the request and all later data on its connection. */
  public void discard() {
    discarded = true;
    decided.countDown();
  }

  /**
   * Waits for the test's decision; false if the request was discarded. Runs on the connection's
   * writer thread.
   */
  boolean awaitRelease() throws InterruptedException {
    decided.await();
    return !discarded;
  }
}
