package dev.holdfast.etcd.watch;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockView.Party;
import dev.holdfast.etcd.layout.Keys;
import dev.holdfast.etcd.layout.QueueLayout;
import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.etcd.wire.WatchMessage.Event;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.codec.EntryValue;
import dev.holdfast.store.codec.PermitsValue;
import java.util.List;
import org.junit.jupiter.api.Test;

class QueueMirrorTest {

  private static final Keys KEYS = new Keys("hf");
  private static final ResourceId SEMAPHORE = new ResourceId(ResourceKind.SEMAPHORE, "n");
  private static final KeyRange RANGE = KEYS.rangeOf(SEMAPHORE);

  private final QueueMirror mirror = new QueueMirror(new QueueLayout(KEYS, SEMAPHORE));

  private static KeyValue queueEntry(String id, long createRevision, long written, int units) {
    String text = new EntryValue(new RequestId(id), units, 0, Party.UNKNOWN).format();
    return new KeyValue(key(id), text, createRevision, written, 1);
  }

  private static String key(String id) {
    return RANGE.first() + id;
  }

  private static KeyValue permits(int permits, long written) {
    PermitsValue text = new PermitsValue(permits, 0, List.of());
    return new KeyValue(RANGE.first(), text.format(), 1, written, 0);
  }

  private void applyPut(KeyValue written) {
    mirror.apply(new Event(false, written));
  }

  private void applyDelete(String key, long revision) {
    mirror.apply(new Event(true, new KeyValue(key, "", 0, revision, 0)));
  }

  private List<String> holders() {
    return mirror.head().holders().stream().map(entry -> entry.id().value()).toList();
  }

  private List<String> waiters() {
    return mirror.head().waiters().stream().map(entry -> entry.id().value()).toList();
  }

  @Test
  void events_updateHoldersAndWaiters() {
    mirror.load(5, List.of(queueEntry("b", 4, 4, 2), permits(3, 1), queueEntry("a", 3, 3, 2)));
    applyPut(queueEntry("c", 6, 6, 1));
    assertThat(holders()).containsExactly("a");
    assertThat(waiters()).containsExactly("b", "c");

    applyDelete(key("a"), 7);
    assertThat(holders()).containsExactly("b", "c");
    assertThat(waiters()).isEmpty();
  }

  @Test
  void rewrittenEntry_keepsItsPosition() {
    mirror.load(5, List.of(permits(2, 1), queueEntry("a", 3, 3, 2), queueEntry("b", 4, 4, 1)));
    applyPut(queueEntry("a", 3, 6, 1));
    assertThat(holders()).containsExactly("a", "b");
  }

  @Test
  void permits_areSetAndDeleted() {
    mirror.load(5, List.of(permits(1, 1), queueEntry("a", 3, 3, 2)));
    assertThat(holders()).isEmpty();
    applyPut(permits(2, 6));
    assertThat(holders()).containsExactly("a");
    applyDelete(RANGE.first(), 7);
    assertThat(mirror.head().isInitialized()).isFalse();
    assertThat(mirror.head().isUnsatisfiable(Request.ALL)).isTrue();
  }

  @Test
  void entryCountsAsDeleted_onlyOnceTheMirrorHasReachedItsRevision() {
    mirror.load(5, List.of(permits(1, 1)));
    assertThat(mirror.wasDeleted(key("a"), 4)).isTrue();
    assertThat(mirror.wasDeleted(key("a"), 6)).as("the watch is behind").isFalse();
    applyPut(queueEntry("a", 6, 6, 1));
    assertThat(mirror.wasDeleted(key("a"), 6)).isFalse();
    applyDelete(key("a"), 7);
    assertThat(mirror.wasDeleted(key("a"), 6)).isTrue();
  }
}
