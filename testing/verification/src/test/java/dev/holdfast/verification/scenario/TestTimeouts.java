package dev.holdfast.verification.scenario;

import java.time.Duration;

/** Bounds a wait for an event, so that a test fails instead of hanging. */
public final class TestTimeouts {

  /** Long enough for a busy machine. */
  public static final Duration LONG = Duration.ofSeconds(30);

  private TestTimeouts() {}
}
