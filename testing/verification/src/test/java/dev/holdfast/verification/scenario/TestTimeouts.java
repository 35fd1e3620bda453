package dev.holdfast.verification.scenario;

import java.time.Duration;

/** Timeouts for awaiting events, so that a test fails instead of hanging. */
public final class TestTimeouts {

  /** Long enough for a busy machine. */
  public static final Duration LONG = Duration.ofSeconds(30);

  private TestTimeouts() {}
}
