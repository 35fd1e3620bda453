package dev.holdfast.store.support;

import dev.holdfast.Lease;
import dev.holdfast.spi.DurationText;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Words the part of a message that names the lease time which has ended a lock. */
public final class LeaseTimes {

  private static final Pattern CLAUSE = Pattern.compile("lease time of [^']{1,40}? had run out");

  private LeaseTimes() {}

  /** The lease time that has ended the named member of the lease, or any member if none has it. */
  public static Optional<Duration> expired(Lease lease, String name) {
    List<Lease> members = lease.members().isEmpty() ? List.of(lease) : lease.members();
    List<Lease> named = members.stream().filter(member -> member.name().equals(name)).toList();
    return (named.isEmpty() ? members : named)
        .stream()
            .filter(KeepableLease.class::isInstance)
            .flatMap(member -> ((KeepableLease) member).expiredLeaseTime().stream())
            .findFirst();
  }

  /** A sentence to append to one that has no full stop yet; empty without a time. */
  public static String sentence(Optional<Duration> expired) {
    return expired.map(time -> ". Its " + clause(time)).orElse("");
  }

  /** The {@link #sentence} for {@link #expired}. */
  public static String sentence(Lease lease, String name) {
    return sentence(expired(lease, name));
  }

  public static String clause(Duration expired) {
    return "lease time of " + DurationText.of(expired) + " had run out";
  }

  /**
   * The {@link #clause} in a failure's message, for an exception that wraps it. Asking the lease
   * again could blame a lease time that has run out only after the failure.
   */
  public static Optional<String> clauseOf(Throwable failure) {
    return CLAUSE
        .matcher(String.valueOf(failure.getMessage()))
        .results()
        .map(MatchResult::group)
        .findFirst();
  }
}
