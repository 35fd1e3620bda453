package dev.holdfast.engine.lease;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Instant;
import org.jspecify.annotations.Nullable;

/** Builds the exception for a timed-out acquisition, with holders and waiters. */
public final class AcquireFailures {

  private AcquireFailures() {}

  public static LockNotAcquiredException failure(
      SessionServices client, ResourceId resource, AcquireSpec spec, @Nullable LockView view) {
    return failure(client, resource, spec, view, "");
  }

  /** The failure with something to add before the advice. */
  public static LockNotAcquiredException failure(
      SessionServices client,
      ResourceId resource,
      AcquireSpec spec,
      @Nullable LockView view,
      String addition) {
    StringBuilder text = new StringBuilder(Failures.title(resource));
    text.append(spec.mayWait() ? "' was not granted within the wait" : "' is not free");
    if (view != null && resource.kind() == ResourceKind.SEMAPHORE) {
      text.append(": ").append(spec.units() == 1 ? "1 permit was" : spec.units() + " permits were");
      text.append(" requested, and of ");
      text.append(view.capacity()).append(" in total ").append(held(view));
      text.append(held(view) == 1 ? " is held" : " are held");
      append(view, " by ", "other", text);
    } else if (view != null) {
      append(view, ": held by ", "other reader", text);
    }
    if (view != null) {
      text.append("; ").append(view.queue().size()).append(" waiting");
    }
    text.append(addition).append(". Wait longer, or try again later.");
    return new LockNotAcquiredException(text.toString(), resource.name(), client.store(), view);
  }

  /** Names the first holder and counts the others. */
  private static void append(LockView view, String by, String others, StringBuilder text) {
    if (!view.holders().isEmpty()) {
      LockView.Holder holder = view.holders().get(0);
      text.append(by).append(holder.party());
      text.append(holder.since().equals(Instant.EPOCH) ? "" : " since " + holder.since());
      text.append(", token ").append(holder.fencingToken());
      int more = view.holders().size() - 1;
      text.append(more > 0 ? ", and by " + more + " " + others + (more == 1 ? "" : "s") : "");
    }
  }

  private static long held(LockView view) {
    return view.holders().stream().mapToLong(LockView.Holder::units).sum();
  }
}
