package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.RedisNoScriptException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/**
 * Extended lease times and minimum holds of the plain lock and Redlock. The client's time is
 * virtual, and the server's is real, so no key expires during a test.
 */
class PlainExtensionTest {

  private static final String HOLD = "hold-plain";

  @AutoClose private static RedisServer server;

  @AutoClose private final RawRedis redis = server.raw();

  @AutoClose
  private final RedisSimulation sim =
      new RedisSimulation(1, time -> List.of(new RealServer(server)));

  private final SimulatedSession holder = sim.openSession("redis-plain", "timeout=1m", ofHours(1));

  @BeforeAll
  static void startRedis() {
    server = RedisServer.start();
  }

  @ParameterizedTest
  @CsvSource({"40, 40", "5, 20"})
  void extension_prolongsTheLeaseTime_butNeverShortensIt(int minutes, int expected) {
    holder.acquire(ofMinutes(20));
    assertThat(holder.extendLeaseTime(ofMinutes(minutes))).isEqualTo(HoldAnswer.STORED);
    assertKeyLasts(ofMinutes(expected));
  }

  @Test
  void lateRenewal_doesNotUndoAnExtension() {
    holder.acquire(ofMinutes(20));
    holder
        .route(0)
        .interceptOnce("extend-plain", renewal -> new RedisNoScriptException("NOSCRIPT"));
    var resentRenewal = holder.session.renew();
    holder.extendLeaseTime(ofMinutes(40));
    holder.get(resentRenewal);
    assertKeyLasts(ofMinutes(40));
  }

  @Test
  void rejectedExtension_fails() {
    holder.acquire(ofMinutes(20));
    holder.route(0).intercept(HOLD, Route.Interceptor.REJECT);
    assertThatThrownBy(() -> holder.extendLeaseTime(ofMinutes(40)))
        .isInstanceOf(HoldfastException.class);
  }

  @Test
  void lostLease_getsNoExtensionOrMinimumHold() {
    holder.acquire(ofMinutes(20));
    redis.command("DEL", NAME);
    assertThat(holder.extendLeaseTime(ofMinutes(40))).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.holdAtLeast(ofMinutes(40))).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.release()).isEqualTo(Outcome.NOT_HOLDING);
  }

  @Test
  void leaseTimeOver_getsNoExtensionOrMinimumHold_evenIfTheKeyRemains() {
    holder.route(0).delayNextReply("take-plain", ofSeconds(1));
    holder.acquire(ofMinutes(20));
    sim.time.advance(ofMinutes(20).minusSeconds(1));
    assertThat(holder.extendLeaseTime(ofMinutes(40))).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.holdAtLeast(ofMinutes(40))).isEqualTo(HoldAnswer.NOT_HOLDING);
  }

  @Test
  void minimumHoldBeyondTheTtl_survivesTheRelease_andARivalsAttempt() {
    holder.acquire();
    holder.holdAtLeast(ofHours(2));
    holder.release();
    assertThat(sim.openSession("redis-plain", "timeout=1m", ofHours(1)).tryAcquire()).isFalse();
    assertKeyLasts(ofHours(2));
  }

  @Test
  void revocationOfAnEarlierGrant_sparesTheHolder() {
    long earlier = holder.acquire() - 1;
    holder.holdAtLeast(ofHours(2));
    holder.get(
        holder.store.revoke(
            SimulatedSession.LOCK, earlier, OptionalLong.empty(), /* force= */ true));
    assertKeyLasts(ofHours(2));
  }

  @Test
  void unconfirmedMinimumHold_endsWithTheRelease() {
    holder.acquire();
    holder.route(0).afterNext(HOLD, () -> holder.route(0).cut(Duration.ZERO));
    assertThatThrownBy(() -> holder.holdAtLeast(ofHours(2))).isInstanceOf(HoldfastException.class);
    sim.time.advance(ofSeconds(1));
    holder.release();
    assertThat(redis.command("GET", NAME)).isNull();
  }

  private void assertKeyLasts(Duration time) {
    assertThat(ofMillis((Long) redis.command("PTTL", NAME))).isCloseTo(time, ofMinutes(2));
  }
}
