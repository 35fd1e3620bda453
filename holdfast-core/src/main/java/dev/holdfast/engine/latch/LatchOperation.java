package dev.holdfast.engine.latch;

import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;

/** The operation that a {@link LatchCommand} applies. */
public sealed interface LatchOperation {

  /**
   * Builds the store request. {@code round} is the number of the latch's current countdown as last
   * read; the store applies the request only if that number still matches.
   */
  LatchRequest request(RequestId id, ResourceId latch, long round);

  /** Starts a round. */
  record SetCount(long count) implements LatchOperation {

    @Override
    public LatchRequest request(RequestId id, ResourceId latch, long round) {
      return new LatchRequest.SetCount(id, latch, round, count);
    }
  }

  /** Decrements the count. */
  record CountDown() implements LatchOperation {

    @Override
    public LatchRequest request(RequestId id, ResourceId latch, long round) {
      return new LatchRequest.CountDown(id, latch, round);
    }
  }

  /** Deletes the latch. */
  record Delete() implements LatchOperation {

    @Override
    public LatchRequest request(RequestId id, ResourceId latch, long round) {
      return new LatchRequest.Delete(id, latch, round);
    }
  }
}
