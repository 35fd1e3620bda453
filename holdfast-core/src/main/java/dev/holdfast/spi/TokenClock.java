package dev.holdfast.spi;

import java.time.Duration;
import java.util.Optional;

/**
 * Compares a store's tokens with the clock. The sequences of Redis and SQL follow the clock, in
 * microseconds. Those of etcd and ZooKeeper stay far below it until they are raised.
 *
 * @param storeKind the store's {@link LockStore#kind}, or the scheme of its address
 * @param wallMillis the current time
 */
public record TokenClock(String storeKind, long wallMillis) {

  /** An hour of the clock, or 3.6 billion grants of a store that is ahead of it. */
  private static final long MARGIN = 3_600_000_000L;

  /** Each leader election adds 2^32 to the zxid. 256 of them equal almost 13 days. */
  private static final long ZOOKEEPER_MARGIN = 256L << 32;

  /**
   * Estimates an upper bound of the tokens that the store issued before it lost data. Their holders
   * may still run, although no guard has seen them.
   *
   * @param known the highest token that is known to have been issued
   * @return a token to raise the store above
   */
  public long raiseTarget(long known) {
    long sequence = Math.max(Token.sequence(known) + margin(), wallMillis * 1_000);
    return Token.of(Math.min(sequence, Token.FLOOR_MAX), Token.HANDOFFS_MAX);
  }

  /**
   * Returns how long the clock needs to reach a token.
   *
   * @param token a fencing token
   * @return the time; negative if the clock has passed the token
   */
  public Duration lead(long token) {
    return Duration.ofMillis(Token.sequence(token) / 1_000 - wallMillis);
  }

  /**
   * Describes a positive {@link #lead}.
   *
   * @param token a fencing token
   * @return for example, {@code 194 years ahead of the clock}
   */
  public String describeLead(long token) {
    Duration lead = lead(token);
    String distance;
    if (lead.toDays() >= 2 * 365) {
      distance = lead.toDays() / 365 + " years";
    } else if (lead.toDays() >= 2) {
      distance = lead.toDays() + " days";
    } else {
      distance = lead.toHours() >= 2 ? lead.toHours() + " hours" : lead.toMinutes() + " minutes";
    }
    return distance + " ahead of the clock";
  }

  /**
   * Warns of a token that is over a day further ahead than {@link #raiseTarget} explains.
   *
   * @param token the token to raise the store above
   * @return the warning; empty if the token is plausible
   */
  public Optional<String> warning(long token) {
    return lead(token).minusMillis(margin() / 1_000).toDays() < 1
        ? Optional.empty()
        : Optional.of(
            "%s is %s, and a raise cannot be undone. %s"
                .formatted(token, describeLead(token), consequence()));
  }

  /**
   * Says what tokens that are ahead of the clock cost.
   *
   * @return a sentence
   */
  public static String consequence() {
    return "Until the clock catches up, a SQL store keeps its unused rows, and the tokens of Redis"
        + " fall if it loses its data. A move passes this on to the next store.";
  }

  private long margin() {
    return storeKind.contains("zookeeper") ? ZOOKEEPER_MARGIN : MARGIN;
  }
}
