package com.example.fleet;

import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.StoreUnavailableException;

/** Reads a feed in one process of the fleet. When that ends or hangs, another one goes on. */
public final class FeedReader implements Runnable {

  /** What is done again and again by whoever leads. */
  @FunctionalInterface
  public interface Step {

    /** Reads what is new. The token tells a late reader from the present one. */
    void read(long token) throws InterruptedException;
  }

  private final LockClient locks;
  private final Step step;

  public FeedReader(LockClient locks, Step step) {
    this.locks = locks;
    this.step = step;
  }

  /** Runs until the thread is interrupted. */
  @Override
  public void run() {
    try (LeaderElection election = locks.election("feed")) {
      while (true) {
        try (Lease term = election.campaign()) {
          while (term.isHeld()) {
            step.read(term.fencingToken());
          }
        } catch (LockLostException | StoreUnavailableException leadershipLost) {
          // Another one may read by now; stand again.
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
