package dev.holdfast.engine.lease;

import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.LockView;
import dev.holdfast.engine.queue.AcquireSpec;
import dev.holdfast.engine.request.FailureDetails;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** Builds the exception for a timed-out acquisition, with holders and waiters. */
public final class AcquireFailures {

  private AcquireFailures() {}

  /** Builds the exception. Blocks briefly, to read who holds the resource. */
  public static LockNotAcquiredException failure(
      SessionServices client, ResourceId resource, AcquireSpec spec) {
    return failure(client, resource, spec, FailureDetails.head(client, resource), "");
  }

  /**
   * Builds the exception from holders and waiters that were already read, without blocking. The
   * extra detail is inserted before the advice that ends the message.
   */
  public static LockNotAcquiredException failure(
      SessionServices client,
      ResourceId resource,
      AcquireSpec spec,
      Optional<QueueHead> head,
      String extraDetail) {
    StringBuilder text = new StringBuilder(Failures.messagePrefix(resource));
    String wait = DurationText.of(Duration.ofNanos(spec.waitNanos()));
    text.append(spec.mayWait() ? "' was not acquired within " + wait : "' is not free");
    head.ifPresent(queueHead -> describe(resource, spec, queueHead, text));
    text.append(extraDetail).append(". Wait longer, or try again later.");
    String message = text.toString();
    LockView partialView = head.map(QueueHead::view).orElse(null);
    if (partialView == null || head.orElseThrow().isComplete()) {
      return new LockNotAcquiredException(message, resource.name(), client.store(), partialView);
    }
    return new LockNotAcquiredException(
        message,
        resource.name(),
        client.store(),
        partialView,
        () -> FailureDetails.view(client, resource));
  }

  private static void describe(
      ResourceId resource, AcquireSpec spec, QueueHead head, StringBuilder text) {
    if (resource.kind() == ResourceKind.SEMAPHORE) {
      text.append(": ").append(spec.units() == 1 ? "1 permit was" : spec.units() + " permits were");
      text.append(" requested, and of ").append(head.view().capacity()).append(" in total ");
      text.append(lowerBoundPrefix(head)).append(head.heldUnits());
      text.append(head.heldUnits() == 1 ? " is held" : " are held");
      appendHolders(head, " by ", "other", text);
    } else {
      appendHolders(head, ": held by ", "other reader", text);
    }
    text.append(head.holdersCounted() ? "; " : "; at most ");
    text.append(head.waiters()).append(" waiting");
  }

  /** Names the first holder and counts the others. */
  private static void appendHolders(
      QueueHead head, String prefix, String otherHolderNoun, StringBuilder text) {
    if (!head.view().holders().isEmpty()) {
      LockView.Holder holder = head.view().holders().get(0);
      text.append(prefix).append(holder.describe());
      text.append(holder.since().equals(Instant.EPOCH) ? "" : " since " + holder.since());
      text.append(", token ").append(holder.fencingToken());
      int otherHolders = head.holders() - 1;
      if (otherHolders > 0) {
        text.append(", and by ")
            .append(lowerBoundPrefix(head))
            .append(otherHolders)
            .append(' ')
            .append(otherHolderNoun);
        text.append(otherHolders == 1 ? "" : "s");
      }
    }
  }

  private static String lowerBoundPrefix(QueueHead head) {
    return head.holdersCounted() ? "" : "at least ";
  }
}
