package dev.holdfast.cli.demo;

/** The demos, as they are named on the command line. */
public enum DemoName {
  /** A holder is killed. */
  crash,
  /** The work takes longer than the TTL. */
  overrun,
  /** The primary dies before its replica has the lock. */
  failover,
  /** A holder is paused in the middle of its write. */
  pause,
  /** Many clients wait for one lock. */
  queue,
  /** All demos, in this order. */
  all
}
