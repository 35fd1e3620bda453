package dev.holdfast.redis.simulation;

import static java.time.Duration.ofSeconds;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.connection.SimulatedConnections;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.session.RedisSession;
import dev.holdfast.spi.RenewAnswer;
import io.lettuce.core.RedisCommandExecutionException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** A client accepts no grant from a server that is no longer the primary, or may not be (S1). */
class FormerPrimaryTest extends NativeScenario {

  @Test
  void movedSlot_isCheckedForLostGrantsOnItsNewServer() {
    SimulatedSession holder = open("");
    String replica = server.copyData();
    holder.acquire();
    promote(replica);
    holder
        .route(0)
        .interceptOnce(RENEW, renewal -> new RedisCommandExecutionException("MOVED 1 127.0.0.1:2"));
    assertThatThrownBy(holder::renew).isInstanceOf(StoreUnavailableException.class);
    assertThat(holder.awaitAttached().missing()).containsExactly(holder.id);
  }

  @ParameterizedTest
  @CsvSource({"'', " + ACQUIRE, "minReplicas=1, WAIT"})
  void replyOnASharedSocket_afterTheShardHasLeft_isNoGrant(String options, String command) {
    SimulatedSession client = open(options);
    ShardConnection connection = connectionOf(client);
    SimulatedConnections.attachAnotherShard(connection);
    client.route(0).afterNext(command, () -> leave(connection));
    assertThatThrownBy(client::tryAcquire).isInstanceOf(StoreUnavailableException.class);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void replyDuringAFailover_isAGrantOnlyIfTheFailoverIsAborted(boolean aborted) {
    SimulatedSession client = open("");
    ShardConnection connection = connectionOf(client);
    var request = client.request();
    SimulatedConnections.suspend(connection);
    sim.time.advance(ofSeconds(1));
    assertThat(request).isNotDone();
    endFailover(connection, aborted);
    assertThat(request).isDone();
    assertThat(request.isCompletedExceptionally()).isEqualTo(!aborted);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void handoffDuringAFailover_isAGrantOnlyIfTheFailoverIsAborted(boolean aborted) {
    SimulatedSession holder = open("");
    SimulatedSession waiter = open("");
    holder.acquire();
    waiter.enqueue();
    SimulatedConnections.suspend(connectionOf(waiter));
    holder.release();
    assertThat(waiter.log.grants()).isEmpty();
    endFailover(connectionOf(waiter), aborted);
    assertThat(waiter.log.grants()).hasSize(aborted ? 1 : 0);
  }

  @Test
  void duringAFailover_aReleaseWaits_butAnUrgentRenewalDoesNot() {
    SimulatedSession holder = open("");
    holder.acquire();
    sim.time.advance(TTL.minusSeconds(5));
    SimulatedConnections.suspend(connectionOf(holder));
    var release = holder.session.release(SimulatedSession.LOCK, holder.id);
    assertThat(holder.renew()).isEqualTo(RenewAnswer.RENEWED);
    assertThat(release).isNotDone();
  }

  private static ShardConnection connectionOf(SimulatedSession client) {
    return ((RedisSession) client.session).state().connection();
  }

  private static void endFailover(ShardConnection connection, boolean aborted) {
    if (aborted) {
      SimulatedConnections.resume(connection);
    } else {
      leave(connection);
    }
  }

  private static void leave(ShardConnection connection) {
    connection.fail(new ConnectionDownException("it is no longer the primary"));
  }
}
