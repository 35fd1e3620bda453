package dev.holdfast.store.support;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.StoreSession;
import java.util.BitSet;
import java.util.List;
import java.util.concurrent.CompletionStage;

/**
 * A {@link StoreSession} that can extend many lease times in one call. It handles only success: the
 * engine repeats any other extension with {@link StoreSession#extendLeaseTime}, which reports the
 * reason.
 */
public interface BatchExtender {

  /** The most extensions in one call. */
  int BATCH_MAX = 128;

  /** A request that holds a lock or permits, in the form that its session sends. */
  interface Holder {}

  /** Makes a holder's lease time last for at least this long from the call. */
  record Extension(Holder holder, long leaseNanos) {}

  /** Prepares a request for any number of extensions by this session. Does not call the store. */
  Holder holder(ResourceId resource, RequestId id);

  /**
   * Extends each lease time by the rules of {@link StoreSession#extendLeaseTime}.
   *
   * @return the indexes of the extensions that are stored, as durably as a grant
   */
  CompletionStage<BitSet> extendLeaseTimes(List<Extension> extensions);
}
