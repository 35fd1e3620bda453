package dev.holdfast.store.support;

import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.LatchAnswer;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.ShrinkAnswer;
import dev.holdfast.spi.StoreSession;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;

/**
 * A session in another library's lock format, which can store only exclusive locks. Refuses latch,
 * semaphore and downgrade operations. Implementations refuse shared requests in {@link #request}.
 */
public interface ExclusiveOnlySession extends StoreSession {

  /** Whether a request is for an exclusive lock, rather than a read lock or permits. */
  static boolean isExclusiveLock(Request request) {
    return request.resource().kind() == ResourceKind.LOCK && request.units() == Request.ALL;
  }

  /** Creates the exception for a feature that this lock format lacks, such as "latches". */
  StoreRefusedException unsupported(String feature, String lockName);

  /** Returns a stage that has failed with {@link #unsupported}. */
  default <T> CompletionStage<T> refuse(String feature, ResourceId resource) {
    return CompletableFuture.failedFuture(unsupported(feature, resource.name()));
  }

  @Override
  default CompletionStage<LatchAnswer> latch(LatchRequest request) {
    return refuse("latches", request.latch());
  }

  @Override
  default CompletionStage<ShrinkAnswer> shrink(ResourceId resource, RequestId id, int units) {
    return refuse("shared locks", resource);
  }

  @Override
  default CompletionStage<PermitsAnswer> changePermits(PermitsChange change) {
    return refuse("semaphores", change.semaphore());
  }
}
