package dev.holdfast.redis.simulation;

import static dev.holdfast.redis.simulation.SimulatedSession.NAME;
import static java.time.Duration.ofHours;
import static java.time.Duration.ofMillis;
import static java.time.Duration.ofMinutes;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.spi.HoldAnswer;
import dev.holdfast.spi.ReleaseAnswer.Outcome;
import dev.holdfast.spi.RenewAnswer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import io.lettuce.core.RedisNoScriptException;
import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * With {@code layout=redisson}, a lease needs both the native lock and the hash that excludes
 * Redisson. The client's time is virtual, and the server's is real, so no key expires during a
 * test.
 */
class RedissonHashTest {

  private static final Duration TTL = ofHours(1);
  private static final String ACQUIRE = "acquire-hash";
  private static final String EXPIRE = "expire-hash";
  private static final String NATIVE_KEY = "{hf:0}:l:" + NAME;

  @AutoClose private static RedisServer server;

  @AutoClose private final RawRedis redis = server.raw();

  @AutoClose
  private final RedisSimulation sim =
      new RedisSimulation(1, time -> List.of(new RealServer(server)));

  private final SimulatedSession holder =
      sim.openSession("redis", "layout=redisson&minReplicas=1", TTL);
  private final Route route = holder.route(0);

  @BeforeAll
  static void startRedis() {
    server = RedisServer.start();
  }

  @Test
  void hashOfRedisson_refusesAnAttempt_whichLeavesNoNativeLock() {
    lockAsRedisson();
    assertThat(holder.tryAcquire()).isFalse();
    assertThat(exists(NATIVE_KEY)).isFalse();
  }

  @Test
  void nativeHandoff_isNoGrantWhileRedissonHasTheHash() {
    SimulatedSession first = sim.openSession("redis", "", TTL);
    first.acquire();
    holder.enqueue();
    lockAsRedisson();
    first.release();
    assertThat(holder.log.grants()).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void hashThatIsNotConfirmed_failsTheRequest_whoseReleaseLeavesNothing(boolean written) {
    failNext(ACQUIRE, written);
    assertFails(holder::tryAcquire);
    holder.release();
    assertThat(exists(NAME) || exists(NATIVE_KEY)).isFalse();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void expiryThatIsNotConfirmed_failsItsCall(boolean written) {
    holder.acquire();
    for (Runnable call :
        List.<Runnable>of(
            holder::renew, () -> holder.holdAtLeast(TTL), () -> holder.extendLeaseTime(TTL))) {
      failNext(EXPIRE, written);
      assertFails(call);
    }
  }

  @Test
  void renewal_extendsTheHash() {
    holder.acquire();
    shortenHash();
    holder.renew();
    assertHashLasts(TTL);
  }

  @Test
  void grantThatARenewalOvertakes_extendsItsHash() {
    SimulatedSession client = sim.openSession("redis", "layout=redisson", TTL);
    client
        .route(0)
        .afterNext(
            ACQUIRE,
            () -> {
              shortenHash();
              client.route(0).interceptOnce("extend-session", Route.Interceptor.REJECT);
              client.session.renew();
            });
    client.acquire();
    assertHashLasts(TTL);
  }

  @Test
  void hashTakenOverByRedisson_isALoss_forEveryCall() {
    holder.acquire();
    lockAsRedisson();
    assertThat(holder.holdAtLeast(ofMinutes(1))).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.extendLeaseTime(TTL)).isEqualTo(HoldAnswer.NOT_HOLDING);
    holder.renew();
    assertThat(holder.hasReportedLoss()).isTrue();
    assertThat(holder.release()).isEqualTo(Outcome.NOT_HOLDING);
    assertThat(exists(NAME)).isTrue();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void missingNativeLock_isALoss_evenIfTheHashRemains(boolean renewal) {
    holder.acquire();
    redis.command("DEL", NATIVE_KEY);
    if (renewal) {
      holder.renew();
    } else {
      holder.settle(TTL);
    }
    assertThat(holder.hasReportedLoss()).isTrue();
  }

  @Test
  void nativeGrantReplacedDuringTheWait_bringsItsOwnToken() {
    lockAsRedisson();
    holder.enqueue();
    redis.command("DEL", NATIVE_KEY, NAME);
    SimulatedSession other = sim.openSession("redis", "", TTL);
    long between = other.acquire();
    other.release();
    assertThat(holder.acquire()).isGreaterThan(between);
  }

  @Test
  void endedSession_extendsNoHash() {
    holder.acquire();
    shortenHash();
    redis.command("DEL", "{hf:0}:s");
    assertThat(holder.extendLeaseTime(TTL)).isEqualTo(HoldAnswer.NOT_HOLDING);
    assertThat(holder.renew()).isEqualTo(RenewAnswer.GONE);
    assertHashLasts(ofMinutes(10));
  }

  /** A reconnect renews only the native session. */
  @Test
  void reconnect_doesNotProlongTheLeases() {
    SimulatedSession client = sim.openSession("redis", "layout=redisson", TTL);
    long grantNanos = sim.time.nanos();
    client.acquire();
    client.route(0).cut(Duration.ZERO);
    assertThat(client.awaitAttached().sentNanos() - grantNanos).isNotPositive();
  }

  @Test
  void nativeGrantLostInAFailover_deletesTheHash() {
    holder.acquire();
    redis.command("DEL", NATIVE_KEY);
    route.rewriteInfo = info -> info + "\nmaster_replid:other";
    route.cut(Duration.ZERO);
    assertThat(holder.awaitAttached().missing()).containsExactly(holder.id);
    assertThat(exists(NAME)).isFalse();
  }

  /** In a Cluster, the hash can be on another server than the session, and answer meanwhile. */
  @Test
  void sessionDetachedWhileTheHashIsAcquired_failsTheRequest() {
    var nativeSession = (RedisSession) PrivateFields.get(holder.session, "nativeSession");
    route.afterNext(
        ACQUIRE, () -> nativeSession.onDisconnected(nativeSession.state().connection()));
    assertFails(holder::tryAcquire);
  }

  @ParameterizedTest
  @CsvSource({"40, 40", "5, 20"})
  void extension_prolongsTheHash_butNeverShortensIt(int minutes, int expected) {
    holder.acquire(ofMinutes(20));
    holder.extendLeaseTime(ofMinutes(minutes));
    assertHashLasts(ofMinutes(expected));
    holder.renew();
    assertHashLasts(ofMinutes(expected));
  }

  @Test
  void lateRenewal_doesNotUndoAnExtension() {
    SimulatedSession client = sim.openSession("redis", "layout=redisson", TTL);
    client.acquire(ofMinutes(20));
    client.route(0).interceptOnce(EXPIRE, renewal -> new RedisNoScriptException("NOSCRIPT"));
    var resentRenewal = client.session.renew();
    client.extendLeaseTime(ofMinutes(40));
    client.get(resentRenewal);
    assertHashLasts(ofMinutes(40));
  }

  @ParameterizedTest
  @ValueSource(strings = {EXPIRE, "release-lock"})
  void releaseWithAFailedHalf_fails_andCanBeRepeated(String script) {
    holder.acquire();
    route.interceptOnce(script, Route.Interceptor.REJECT);
    assertFails(holder::release);
    assertThat(holder.release()).isEqualTo(Outcome.RELEASED);
    assertThat(exists(NAME) || exists(NATIVE_KEY)).isFalse();
  }

  @Test
  void revocationWithoutForce_keepsTheHash() {
    long sequence = holder.acquire();
    holder.get(holder.store.revoke(SimulatedSession.LOCK, sequence, OptionalLong.empty(), false));
    assertHashLasts(TTL);
  }

  @Test
  void closedSession_leavesNoHash() {
    holder.acquire();
    holder.get(holder.session.close());
    assertThat(exists(NAME)).isFalse();
  }

  @Test
  void multiLocks_areNotTakenInOneNativeCall() {
    assertThat(sim.openSession("redis", "layout=redisson", TTL).store.takesTogether()).isFalse();
  }

  /** Rejects the script, or lets it write and then fails its replication. */
  private void failNext(String script, boolean written) {
    if (written) {
      route.afterNext(script, () -> route.interceptOnce("WAIT", Route.Interceptor.REJECT));
    } else {
      route.interceptOnce(script, Route.Interceptor.REJECT);
    }
  }

  private void lockAsRedisson() {
    redis.command("DEL", NAME);
    redis.command("HSET", NAME, new UUID(1, 1) + ":1", "1");
    shortenHash();
  }

  private void shortenHash() {
    redis.command("EXPIRE", NAME, "600");
  }

  private boolean exists(String key) {
    return redis.command("EXISTS", key).equals(1L);
  }

  private void assertHashLasts(Duration time) {
    assertThat(ofMillis((Long) redis.command("PTTL", NAME))).isCloseTo(time, ofMinutes(2));
  }

  private static void assertFails(Runnable call) {
    assertThatThrownBy(call::run).isInstanceOf(HoldfastException.class);
  }
}
