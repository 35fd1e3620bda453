package dev.holdfast.engine.queue;

import dev.holdfast.spi.ReleaseAnswer;

/** Maps a store's response to a release to a {@link ReleaseOutcome}. */
final class ReleaseClassifier {

  private ReleaseClassifier() {}

  /**
   * Classifies a response. "Not holding" on a retry means that an earlier attempt succeeded,
   * provided that the session is alive and the same server process responds. An expired lease time
   * is detected by the lease itself, before the release is sent.
   *
   * @param shared whether the resource can have concurrent holders, so that another holder implies
   *     no takeover
   * @param retried whether an earlier attempt got no response
   * @param serverProcessChanged whether the responding server process differs from the one that
   *     held the grant
   */
  static ReleaseOutcome classify(
      ReleaseAnswer answer, boolean shared, boolean retried, boolean serverProcessChanged) {
    ReleaseOutcome lossOutcome =
        answer.heldByOther() && !shared ? ReleaseOutcome.TAKEN : ReleaseOutcome.EXPIRED;
    return switch (answer.outcome()) {
      case RELEASED -> ReleaseOutcome.RELEASED;
      case NOT_HOLDING -> {
        if (!retried) {
          yield lossOutcome;
        }
        yield serverProcessChanged ? ReleaseOutcome.UNKNOWN : ReleaseOutcome.RELEASED;
      }
      case GONE -> retried ? ReleaseOutcome.UNKNOWN : lossOutcome;
    };
  }
}
