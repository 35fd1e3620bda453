package dev.holdfast.etcd.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.PermitsValue;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueLayoutTest {

  private static final Keys KEYS = new Keys("hf");
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "n");
  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "n");

  private static KeyValue queueEntry(
      ResourceId resource, String id, long createRevision, int units) {
    return new KeyValue(
        KEYS.rangeOf(resource).first() + id,
        new EntryValue(new RequestId(id), units, 0, Party.UNKNOWN).format(),
        createRevision,
        createRevision,
        createRevision);
  }

  private static KeyValue queueEntry(String id, long createRevision, int units) {
    return queueEntry(LOCK, id, createRevision, units);
  }

  private static QueueSnapshot lockSnapshot(List<KeyValue> stored) {
    return new QueueLayout(KEYS, LOCK).snapshot(stored);
  }

  private static QueueSnapshot semaphoreSnapshot(PermitsValue permits, KeyValue... entries) {
    List<KeyValue> stored = new ArrayList<>(List.of(entries));
    String key = KEYS.rangeOf(SEMAPHORE).first();
    stored.add(new KeyValue(key, permits.format(), 1, 1, 0));
    return new QueueLayout(KEYS, SEMAPHORE).snapshot(stored);
  }

  private static List<String> ids(List<QueueEntry> entries) {
    return entries.stream().map(entry -> entry.id().value()).toList();
  }

  @Test
  void oldestEntryHoldsLock_othersQueueInOrder() {
    QueueSnapshot queue =
        lockSnapshot(
            List.of(
                queueEntry("c", 9, Request.ALL),
                queueEntry("a", 4, Request.ALL),
                queueEntry("b", 7, Request.ALL)));
    assertThat(ids(queue.holders())).containsExactly("a");
    assertThat(ids(queue.waiters())).containsExactly("b", "c");
    assertThat(queue.holds(new RequestId("a"))).isTrue();
    assertThat(queue.position(new RequestId("c"))).isEqualTo(2);
    assertThat(queue.position(new RequestId("a"))).isZero();
  }

  @Test
  void readers_holdTogether_butDoNotOvertakeAWriter() {
    QueueSnapshot queue =
        lockSnapshot(
            List.of(
                queueEntry("r1", 1, 1),
                queueEntry("r2", 2, 1),
                queueEntry("w", 3, Request.ALL),
                queueEntry("r3", 4, 1)));
    assertThat(ids(queue.holders())).containsExactly("r1", "r2");
    assertThat(ids(queue.waiters())).containsExactly("w", "r3");
  }

  @Test
  void contention_countsOnlyOtherSessions() {
    QueueSnapshot queue =
        lockSnapshot(List.of(queueEntry("a", 1, Request.ALL), queueEntry("b", 2, Request.ALL)));
    assertThat(queue.isContended(1)).isTrue();
    assertThat(queue.isContended(2)).isFalse();
  }

  @Test
  void permits_areGrantedInOrder_andHoldersKeepThemWhenTheTotalIsReduced() {
    KeyValue a = queueEntry(SEMAPHORE, "a", 2, 2);
    KeyValue b = queueEntry(SEMAPHORE, "b", 3, 2);
    KeyValue c = queueEntry(SEMAPHORE, "c", 4, 1);
    QueueSnapshot beforeReduction = semaphoreSnapshot(new PermitsValue(4, 0, List.of()), a, b, c);
    assertThat(ids(beforeReduction.holders())).containsExactly("a", "b");
    assertThat(beforeReduction.free()).isZero();

    PermitsValue reducedPermits =
        beforeReduction.permits().orElseThrow().withChange(3, 3, new RequestId("x"));
    QueueSnapshot afterReduction = semaphoreSnapshot(reducedPermits, a, b, c);
    assertThat(ids(afterReduction.holders())).containsExactly("a", "b");
    assertThat(afterReduction.free()).isEqualTo(-1);
    assertThat(ids(semaphoreSnapshot(reducedPermits, b, c).holders())).containsExactly("b", "c");
    assertThat(afterReduction.isUnsatisfiable(4)).isTrue();
  }

  @Test
  void permitsNotSet_holdersRemain_andNewRequestsAreUnsatisfiable() {
    QueueSnapshot queue =
        new QueueLayout(KEYS, SEMAPHORE).snapshot(List.of(queueEntry(SEMAPHORE, "a", 2, 2)));
    assertThat(ids(queue.holders())).containsExactly("a");
    assertThat(queue.isInitialized()).isFalse();
    assertThat(queue.isUnsatisfiable(1)).isTrue();
  }
}
