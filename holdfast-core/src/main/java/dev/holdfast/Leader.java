package dev.holdfast;

import java.time.Instant;

/**
 * A snapshot of an election's leader. It may be stale, so do not rely on it for mutual exclusion.
 *
 * @param candidate the leader's identity: the string given to {@link LockClient#election}, or the
 *     name of its client; {@code unknown} if the store does not record it
 * @param party the leader's client, host, process and thread
 * @param since when the term of leadership began, by the store's clock
 * @param fencingToken the token of the term, unique within the election
 */
public record Leader(String candidate, LockView.Party party, Instant since, long fencingToken) {

  @Override
  public String toString() {
    return candidate + " since " + since + ", token " + fencingToken;
  }
}
