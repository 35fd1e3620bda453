package dev.holdfast.spring.template;

import dev.holdfast.LossReason;
import dev.holdfast.store.support.LeaseView;
import java.time.Duration;
import java.util.Optional;

/** The lease of a lock in a unit test. No store knows it, so it is never lost. */
record UnitTestLease(String name, long fencingToken) implements LeaseView {

  @Override
  public boolean isHeld() {
    return true;
  }

  @Override
  public Duration remaining() {
    return Duration.ofDays(1);
  }

  @Override
  public void requireRemaining(Duration atLeast) {}

  @Override
  public void onLost(Runnable listener) {}

  @Override
  public Optional<LossReason> lossReason() {
    return Optional.empty();
  }

  @Override
  public String howToRelease() {
    return "is owned by a thread: release it with unlock()";
  }
}
