package com.example.fleet;

import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReleaseUnknownException;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;

/** Reads a feed in one process of the fleet. If that process exits or hangs, another takes over. */
public final class FeedReader implements Runnable {

  /** The work that the leader repeats. */
  @FunctionalInterface
  public interface Step {

    /** Reads new entries. The fencing token distinguishes a stale reader from the current one. */
    void read(long token) throws InterruptedException;
  }

  private final LockClient locks;
  private final Step step;

  public FeedReader(LockClient locks, Step step) {
    this.locks = locks;
    this.step = step;
  }

  /** Runs until the thread is interrupted or the client is closed. */
  @Override
  public void run() {
    try (LeaderElection election = locks.election("feed")) {
      while (true) {
        try (Lease term = election.campaign()) {
          while (term.isHeld()) {
            step.read(term.fencingToken());
          }
        } catch (LockLostException
            | ReleaseUnknownException
            | StoreUnavailableException
            | StoreRefusedException failure) {
          System.err.println("campaigning again after " + failure);
          Thread.sleep(1000);
        }
      }
    } catch (InterruptedException interrupted) {
      Thread.currentThread().interrupt();
    }
  }
}
