package dev.holdfast.engine.flow;

import dev.holdfast.LockView;
import dev.holdfast.QueueHead;

/** A client's limits on the reads that only add detail to an exception. */
public record DetailReads(SharedReads<QueueHead> heads, SharedReads<LockView> views) {

  public DetailReads() {
    this(new SharedReads<>(4, 64), new SharedReads<>(1, 4));
  }
}
