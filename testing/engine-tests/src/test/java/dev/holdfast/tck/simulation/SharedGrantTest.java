package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.memory.MemorySpaceView;
import dev.holdfast.spi.Token;
import dev.holdfast.tck.fault.Faults;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * Tests when overlapping readers of one client share a single grant, so that the store sees only
 * one holder. Each reader still gets its own fencing token, and a grant has a limited number of
 * them.
 */
class SharedGrantTest {

  private static final Duration TTL = Duration.ofSeconds(30);
  private static final Duration SHORT = Duration.ofMillis(5);

  private final VirtualTime time = new VirtualTime(7);
  private final String name = "shared-grant-" + UUID.randomUUID();
  private final MemorySpaceView storeState = MemorySpaceView.open(name, time);
  private final FaultyNetwork network = FaultyNetwork.to("memory://" + name, new Faults(1));
  private final LockClient client = client(network.uri());
  private final DistributedLock readLock = client.readWriteLock("a").readLock();
  private final DistributedLock remoteWriteLock = client("memory://" + name).lock("a");

  @AfterEach
  void close() {
    network.close();
    storeState.close();
  }

  @Test
  void simultaneousReaders_shareOneGrant_untilTheLastReleases() {
    List<CompletableFuture<Lease>> pending =
        Stream.generate(readLock::acquireAsync).limit(8).toList();
    List<Lease> readers = pending.stream().map(this::await).toList();
    assertThat(grantsInStore()).isEqualTo(1);
    assertThat(readers).extracting(Lease::fencingToken).doesNotHaveDuplicates();

    readers.subList(0, 7).forEach(this::release);
    assertThat(grantsInStore()).isEqualTo(1);
    release(readers.get(7));
    assertThat(grantsInStore()).isZero();
  }

  @Test
  void cancelledFirstReader_nextReaderReusesItsRequest() {
    CompletableFuture<Lease> first = readLock.acquireAsync();
    CompletableFuture<Lease> second = readLock.acquireAsync();
    first.cancel(false);

    release(await(second));
    assertThat(grantsInStore()).isZero();
  }

  @Test
  void readerWithOptionsOrZeroWait_getsItsOwnGrant() {
    acquire(readLock);
    List.of(
            readLock.fair(),
            readLock.note("n"),
            readLock.leaseTime(TTL),
            readLock.atLeast(TTL),
            client.multiLock(List.of(readLock)).leaseTime(TTL),
            client.multiLock(readLock, client.lock("b")).leaseTime(TTL))
        .forEach(this::acquire);
    await(readLock.acquireAsync(Duration.ZERO));

    assertThat(grantsInStore()).isEqualTo(8);
  }

  @Test
  void localWriter_isNotOvertaken() {
    Lease first = acquire(readLock);
    assertWriterIsNext(first, client.lock("a").acquireAsync(TTL));
  }

  @Test
  void remoteWriter_isNotOvertakenOnceTheClientIsNotified() {
    Lease first = acquire(readLock);
    CompletableFuture<Lease> writer = remoteWriteLock.acquireAsync(TTL);
    advance(SHORT);
    assertWriterIsNext(first, writer);
  }

  @Test
  void writerWhoseNotificationIsLost_isOvertakenForAtMostAThirdOfTheTtl() {
    Lease first = acquire(readLock);
    network.faults().loseOrDuplicateNotifications(1, 0);
    CompletableFuture<Lease> writer = remoteWriteLock.acquireAsync(TTL);
    advance(TTL.dividedBy(3));
    assertWriterIsNext(first, writer);
  }

  @Test
  void grant_isSharedOnlyUntilItsTokensAreExhausted() {
    for (int i = 0; i <= Token.HANDOFFS_MAX; i++) {
      acquire(readLock);
    }
    assertThat(grantsInStore()).isEqualTo(1);
    acquire(readLock);
    assertThat(grantsInStore()).isEqualTo(2);
  }

  @Test
  void reconnect_endsSharing() {
    acquire(readLock);
    network.store().disconnect(SHORT);
    advance(Duration.ofSeconds(1));
    acquire(readLock);
    assertThat(grantsInStore()).isEqualTo(2);
  }

  @Test
  void expiryOfOneLease_keepsTheGrantForTheOthers() {
    var first = HandleInternals.engineLease(acquire(readLock));
    Lease second = acquire(readLock);
    first.queue().expire(first);
    advance(SHORT);
    assertThat(grantsInStore()).isEqualTo(1);
    release(second);
    assertThat(grantsInStore()).isZero();
  }

  private void assertWriterIsNext(Lease reader, CompletableFuture<Lease> writer) {
    CompletableFuture<Lease> laterReader = readLock.acquireAsync(TTL);
    release(reader);
    assertThat(laterReader).isNotDone();
    release(await(writer));
    assertThat(await(laterReader).isHeld()).isTrue();
  }

  private LockClient client(String uri) {
    return LockClient.builder(uri)
        .sessionTtl(TTL)
        .time(time, time)
        .shutdownHook(false)
        .callbackExecutor(time)
        .lazyConnect(true)
        .connect();
  }

  private int grantsInStore() {
    return storeState.resources().stream()
        .filter(lock -> lock.name().equals("a"))
        .mapToInt(lock -> storeState.inspect(lock).holders().size())
        .sum();
  }

  private Lease acquire(DistributedLock lock) {
    return await(lock.acquireAsync(TTL));
  }

  private void release(Lease handle) {
    var lease = HandleInternals.engineLease(handle);
    await(lease.queue().release(lease));
    advance(SHORT);
  }

  private <T> T await(CompletableFuture<T> future) {
    assertThat(time.runUntil(future::isDone, TTL)).isTrue();
    return future.join();
  }

  private void advance(Duration duration) {
    boolean _ = time.runUntil(() -> false, duration);
  }
}
