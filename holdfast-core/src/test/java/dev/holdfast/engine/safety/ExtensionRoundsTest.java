package dev.holdfast.engine.safety;

import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.store.support.KeepableLease;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A client extends its kept leases in rounds, which a store can send as batches. */
class ExtensionRoundsTest extends SafetyFixture {

  private static final Duration LEASE_TIME = ofSeconds(3);

  private final long startNanos = time.nanos();
  private final List<Long> extendedAtMillis = new ArrayList<>();

  @BeforeEach
  void recordExtensions() {
    store.beforeNextResponse(
        "extendLeaseTime",
        () -> {
          extendedAtMillis.add((time.nanos() - startNanos) / 1_000_000);
          recordExtensions();
        });
  }

  private Lease kept(String name, Duration leaseTime) {
    Lease lease = acquire(client.lock(name).leaseTime(leaseTime));
    ((KeepableLease) lease).keepFor(ofMinutes(10));
    return lease;
  }

  @ParameterizedTest
  @ValueSource(ints = {0, 1})
  void thousandLeases_needFewRounds_evenWithDifferentLeaseTimes(int stepMillis) {
    List<Lease> leases = new ArrayList<>();
    for (int i = 0; i < 1000; i++) {
      leases.add(kept("k" + i, ofMillis(2000 + i * stepMillis)));
      time.advance(ofMillis(10));
    }
    assertThat(leases).allMatch(Lease::isHeld);
    assertThat(extendedAtMillis.size()).isBetween(2000, 4000);
    assertThat(Set.copyOf(extendedAtMillis).size()).isLessThan(100);
  }

  @Test
  void lease_joinsARound_upToATenthOfItsTimeEarly_andStaysInIt() {
    kept("first", LEASE_TIME);
    time.advance(ofMillis(300));
    kept("joins", LEASE_TIME);
    time.advance(ofMillis(1));
    kept("too young", LEASE_TIME);
    time.advance(ofSeconds(4));
    assertThat(extendedAtMillis).containsExactly(1970L, 1970L, 2271L, 3940L, 3940L, 4241L);
  }

  @Test
  void lease_neverWaitsForALaterRound() {
    kept("long", LEASE_TIME.plusMillis(30));
    kept("short", LEASE_TIME);
    time.advance(ofMillis(1970));
    assertThat(extendedAtMillis).containsExactly(1970L);
  }

  @Test
  void round_outlastsTheLeaseThatBeganIt() {
    Lease first = kept("first", LEASE_TIME);
    Lease second = kept("second", LEASE_TIME);
    first.close();
    time.advance(ofSeconds(10));
    assertThat(second.isHeld()).isTrue();
  }

  @Test
  void releaseOfAllLeases_leavesNoTimer() {
    kept("opens the session", LEASE_TIME).close();
    int timers = time.timerCount();
    List.of(kept("first", LEASE_TIME), kept("second", LEASE_TIME)).forEach(Lease::close);
    assertThat(time.timerCount()).isEqualTo(timers);
  }
}
