package dev.holdfast.etcd.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryText;
import dev.holdfast.store.codec.PermitsText;
import dev.holdfast.store.ordered.QueueEntry;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueLayoutTest {

  private static final Keys KEYS = new Keys("hf");
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "n");
  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "n");

  private static KeyValue entry(ResourceId resource, String id, long created, int units) {
    return new KeyValue(
        KEYS.requests(resource).first() + id,
        new EntryText(new RequestId(id), units, 0, Party.UNKNOWN).format(),
        created,
        created,
        created);
  }

  private static KeyValue entry(String id, long created, int units) {
    return entry(LOCK, id, created, units);
  }

  private static QueueSnapshot queue(List<KeyValue> stored) {
    return new QueueLayout(KEYS, LOCK).snapshot(stored);
  }

  private static QueueSnapshot semaphore(PermitsText permits, KeyValue... entries) {
    List<KeyValue> stored = new ArrayList<>(List.of(entries));
    String key = KEYS.requests(SEMAPHORE).first();
    stored.add(new KeyValue(key, permits.format(), 1, 1, 0));
    return new QueueLayout(KEYS, SEMAPHORE).snapshot(stored);
  }

  private static List<String> ids(List<QueueEntry> entries) {
    return entries.stream().map(entry -> entry.id().value()).toList();
  }

  @Test
  void oldestEntryHoldsLock_othersQueueInOrder() {
    QueueSnapshot queue =
        queue(
            List.of(
                entry("c", 9, Request.ALL),
                entry("a", 4, Request.ALL),
                entry("b", 7, Request.ALL)));
    assertThat(ids(queue.holders())).containsExactly("a");
    assertThat(ids(queue.waiters())).containsExactly("b", "c");
    assertThat(queue.holds(new RequestId("a"))).isTrue();
    assertThat(queue.position(new RequestId("c"))).isEqualTo(2);
    assertThat(queue.position(new RequestId("a"))).isZero();
  }

  @Test
  void readers_holdTogether_butDoNotOvertakeAWriter() {
    QueueSnapshot queue =
        queue(
            List.of(
                entry("r1", 1, 1),
                entry("r2", 2, 1),
                entry("w", 3, Request.ALL),
                entry("r3", 4, 1)));
    assertThat(ids(queue.holders())).containsExactly("r1", "r2");
    assertThat(ids(queue.waiters())).containsExactly("w", "r3");
  }

  @Test
  void contention_countsOnlyOtherSessions() {
    QueueSnapshot queue = queue(List.of(entry("a", 1, Request.ALL), entry("b", 2, Request.ALL)));
    assertThat(queue.isContended(1)).isTrue();
    assertThat(queue.isContended(2)).isFalse();
  }

  @Test
  void permits_areGrantedInOrder_andHoldersSurviveAReduction() {
    KeyValue a = entry(SEMAPHORE, "a", 2, 2);
    KeyValue b = entry(SEMAPHORE, "b", 3, 2);
    KeyValue c = entry(SEMAPHORE, "c", 4, 1);
    QueueSnapshot beforeReduction = semaphore(new PermitsText(4, 0, List.of()), a, b, c);
    assertThat(ids(beforeReduction.holders())).containsExactly("a", "b");
    assertThat(beforeReduction.free()).isZero();

    PermitsText reducedPermits =
        beforeReduction.permits().orElseThrow().withChange(3, 3, new RequestId("x"));
    QueueSnapshot afterReduction = semaphore(reducedPermits, a, b, c);
    assertThat(ids(afterReduction.holders())).containsExactly("a", "b");
    assertThat(afterReduction.free()).isEqualTo(-1);
    assertThat(ids(semaphore(reducedPermits, b, c).holders())).containsExactly("b", "c");
    assertThat(afterReduction.isUnsatisfiable(4)).isTrue();
  }

  @Test
  void permitsNotSet_holdersRemain_andNewRequestsAreUnsatisfiable() {
    QueueSnapshot queue =
        new QueueLayout(KEYS, SEMAPHORE).snapshot(List.of(entry(SEMAPHORE, "a", 2, 2)));
    assertThat(ids(queue.holders())).containsExactly("a");
    assertThat(queue.isInitialized()).isFalse();
    assertThat(queue.isUnsatisfiable(1)).isTrue();
  }
}
