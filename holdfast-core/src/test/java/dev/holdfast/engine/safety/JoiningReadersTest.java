package dev.holdfast.engine.safety;

import static java.time.Duration.ofSeconds;
import static java.util.concurrent.CompletableFuture.completedFuture;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.HoldAnswer;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Which readers of one client share a request or a grant, and what sharing must not change. */
class JoiningReadersTest extends SafetyFixture {

  private final DistributedLock read = client.readWriteLock("k").readLock();
  private final DistributedLock remoteWrite = rival.lock("k");

  @Test
  void overlappingReaders_shareAGrant_withRisingTokens() {
    List<Lease> readers = List.of(acquire(read), acquire(read), acquire(read));
    assertThat(holders()).hasSize(1);
    assertThat(readers.stream().map(Lease::fencingToken)).isSorted().doesNotHaveDuplicates();
  }

  @Test
  void readerThatArrivesBeforeTheResponse_sharesTheRequest() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> first = read.acquireAsync(WAIT);
    CompletableFuture<Lease> second = read.acquireAsync(WAIT);
    respond.run();
    assertThat(grantOf(resultOf(second))).isEqualTo(grantOf(resultOf(first)));
    assertThat(holders()).hasSize(1);
  }

  @ParameterizedTest
  @EnumSource
  void readerWithAnOption_joinsNoGrant(LockOption option) {
    acquire(read);
    acquire(option.applyTo(read));
    assertThat(holders()).hasSize(2);
  }

  @ParameterizedTest
  @EnumSource
  void grantWithAnOption_isNotJoined(LockOption option) {
    acquire(option.applyTo(read));
    acquire(read);
    assertThat(holders()).hasSize(2);
  }

  @Test
  void cachedGrantWithANote_isNotJoined() {
    acquire(read.cached(WAIT).note("note"));
    acquire(read);
    assertThat(holders()).hasSize(2);
  }

  // ---- writers ---------------------------------------------------------------------------------

  @Test
  void remoteWriter_isNotOvertakenByAJoiningReader() {
    acquire(read);
    assertThat(remoteWrite.acquireAsync(WAIT)).isNotDone();
    assertThat(read.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void readerThatDoesNotWait_findsAnUnreportedWriter_andEndsTheSharing() {
    acquire(read);
    store.dropNotifications();
    assertThat(remoteWrite.acquireAsync(WAIT)).isNotDone();
    assertThat(read.tryLock()).isFalse();
    assertThat(read.acquireAsync(WAIT)).isNotDone();
  }

  @Test
  void grantThatArrivedAfterADisconnect_isNotJoined_becauseAWriterCouldNotBeReported() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> first = read.acquireAsync(WAIT);
    store.events().onDetached();
    respond.run();
    assertThat(first).isCompleted();
    CompletableFuture<Lease> second = read.acquireAsync(WAIT);
    reconnectToAnotherServer();
    assertThat(grantOf(resultOf(second))).isGreaterThan(grantOf(first.join()));
  }

  @Test
  void localWriter_isNotOvertakenByAJoiningReader_withoutANotification() {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> first = read.acquireAsync(WAIT);
    store.dropNotifications();
    assertThat(lock.acquireAsync(WAIT)).isNotDone();
    respond.run();
    assertThat(first).isCompleted();
    assertThat(read.acquireAsync(WAIT)).isNotDone();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void localWriter_doesNotOvertakeReadersThatShareARequest(boolean fair) {
    Runnable respond = store.delayNextResponse("request");
    CompletableFuture<Lease> first = read.acquireAsync(WAIT);
    CompletableFuture<Lease> second = read.acquireAsync(WAIT);
    assertThat((fair ? lock.fair() : lock).acquireAsync(WAIT)).isNotDone();
    respond.run();
    assertThat(first).isCompleted();
    assertThat(second).isCompleted();
  }

  @Test
  void readersThatMustQueue_eachGetAPlace() {
    acquire(remoteWrite);
    Runnable respond = store.delayNextResponse("request");
    assertThat(read.acquireAsync(WAIT)).isNotDone();
    assertThat(read.acquireAsync(WAIT)).isNotDone();
    assertThat(queueInStore()).hasSize(1);
    respond.run();
    assertThat(queueInStore()).hasSize(2);
  }

  @Test
  void readerWithItsOwnRequest_queuesBehindThoseThatSharedOne() {
    acquire(remoteWrite);
    store.delayNextResponse("request");
    assertThat(read.acquireAsync(WAIT)).isNotDone();
    assertThat(read.acquireAsync(WAIT)).isNotDone();
    assertThat(read.note("last").acquireAsync(WAIT)).isNotDone();
    assertThat(queueInStore()).map(it -> it.party().note()).containsExactly("", "", "last");
  }

  // ---- the end of a shared grant ---------------------------------------------------------------

  @Test
  void grantThatOnlyAwaitsTheEndOfItsMinimumHold_isNotJoined() {
    store.answerAll("holdAtLeast", () -> completedFuture(HoldAnswer.UNSUPPORTED));
    try (Lease first = acquire(read)) {
      first.holdAtLeast(ofSeconds(5));
    }
    acquire(read);
    time.advance(ofSeconds(6));
    assertThat(remoteWrite.tryLock()).isFalse();
  }

  @Test
  void longestMinimumHold_appliesToASharedGrant() {
    try (Lease first = acquire(read);
        Lease second = acquire(read)) {
      first.holdAtLeast(ofSeconds(20));
      second.holdAtLeast(ofSeconds(5));
    }
    time.advance(ofSeconds(19));
    assertThat(remoteWrite.tryLock()).isFalse();
    time.advance(ofSeconds(2));
    assertThat(remoteWrite.tryLock()).isTrue();
  }

  @Test
  void cancelledReader_leavesTheMinimumHoldOfAnother() throws InterruptedException {
    DistributedLock deferring = connectWithDeferredCallbacks().readWriteLock("k").readLock();
    try (Lease first = deferring.acquire(WAIT)) {
      first.holdAtLeast(ofSeconds(20));
      assertThat(deferring.acquireAsync(WAIT).cancel(false)).isTrue();
      runRetries();
    }
    assertThat(remoteWrite.tryLock()).isFalse();
  }

  @Test
  void revokedGrant_isKeptWhileAnotherReaderMayStillWork() throws InterruptedException {
    DistributedLock deferring = connectWithDeferredCallbacks().readWriteLock("k").readLock();
    Lease first = deferring.acquire(WAIT);
    Lease second = deferring.acquire(WAIT);
    second.onLost(() -> {});
    rival.revoke("k", first.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
    assertThatThrownBy(first::close).isInstanceOf(LockLostException.class);
    assertThat(holders()).hasSize(1);
    assertThatThrownBy(second::close).isInstanceOf(LockLostException.class);
    assertThat(holders()).isEmpty();
  }
}
