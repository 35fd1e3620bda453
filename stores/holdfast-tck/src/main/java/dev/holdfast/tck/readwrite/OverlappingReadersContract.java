package dev.holdfast.tck.readwrite;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.RevokeMode;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Readers of one client that hold the read lock at the same time. If the store notifies holders of
 * new waiters, the client lets these readers share one grant from the store. Their fencing tokens
 * then contain the same sequence number.
 */
@ExtendWith(ContractExtension.class)
@Needs({Capability.UNITS, Capability.QUEUE})
final class OverlappingReadersContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);

  private final ContractFixture fixture;
  private final DistributedLock readLock;
  private final DistributedLock writeLock;

  OverlappingReadersContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.readLock =
        fixture
            .client(options -> options.sessionTtl(Duration.ofMinutes(1)))
            .readWriteLock(fixture.name())
            .readLock();
    this.writeLock = fixture.client().lock(fixture.name());
  }

  @Test
  void writer_entersAfterTheLastReader_withAHigherToken() throws Exception {
    Lease first = readLock.acquire(LONG_WAIT);
    Lease second = readLock.acquire(LONG_WAIT);

    first.close();
    assertThat(first.isHeld()).isFalse();
    assertThat(second.isHeld()).isTrue();
    assertThat(writeLock.tryLock()).isFalse();
    second.close();

    try (Lease writer = writeLock.acquire(Duration.ZERO)) {
      assertThat(writer.fencingToken()).isGreaterThan(second.fencingToken());
    }
  }

  @Test
  void minimumHold_isNotShortenedByAnotherReader() throws Exception {
    try (Lease first = readLock.acquire(LONG_WAIT);
        Lease second = readLock.acquire(LONG_WAIT)) {
      assertThat(first.holdAtLeast(LONG_WAIT)).isTrue();
      assertThat(second.holdAtLeast(Duration.ZERO)).isTrue();
      assertThat(readLock.inspect().holders())
          .anyMatch(holder -> holder.minimumHoldUntil().isPresent());
      assertThat(first.holdAtLeast(Duration.ZERO)).isTrue();
    }

    writeLock.acquire(Duration.ZERO).close();
  }

  @Test
  @Needs(Capability.OPERATOR)
  void revokedGrant_isKeptUntilEveryReaderHasStopped() throws Exception {
    Lease first = readLock.acquire(LONG_WAIT);
    Lease second = readLock.acquire(LONG_WAIT);
    CompletableFuture<Boolean> notified = new CompletableFuture<>();
    CompletableFuture<Boolean> callbackMayFinish = new CompletableFuture<>();
    second.onLost(() -> {
      notified.complete(true);
      callbackMayFinish.join();
    });
    LockClient operator = fixture.client();

    try {
      operator.revoke(fixture.name(), second.fencingToken(), RevokeMode.LEASE, Duration.ZERO);
      notified.get(30, TimeUnit.SECONDS);
      // If the readers share a grant, the revocation applies to both.
      if (Token.sequence(first.fencingToken()) == Token.sequence(second.fencingToken())) {
        assertThatThrownBy(first::close).hasMessageContaining("revoked");
      } else {
        first.close();
      }
      assertThat(writeLock.tryLock()).isFalse();
    } finally {
      callbackMayFinish.complete(true);
    }

    writeLock.acquire(LONG_WAIT).close();
  }
}
