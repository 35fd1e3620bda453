package dev.holdfast.etcd.layout;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.etcd.wire.KeyValue;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;

/**
 * All requests for a resource at one moment, the oldest first, and so who of them holds it: each
 * for which enough units are left by those before it, up to the first for which they are not.
 * Nobody overtakes. When a semaphore gets fewer permits, who holds goes on: see {@link
 * PermitsText#granted}.
 */
public final class Line {

  private final boolean semaphore;
  private final Optional<PermitsText> permits;
  private final List<Entry> entries;
  private final int holding;
  private final boolean cut;
  private final long free;

  /** Of a line that is not to be seen as a whole, only the first who waits is looked at. */
  private Line(
      boolean semaphore, Optional<PermitsText> permits, Iterable<Entry> inOrder, boolean whole) {
    this.semaphore = semaphore;
    this.permits = permits;
    long granted = permits.map(PermitsText::granted).orElse(semaphore ? Long.MAX_VALUE : 0);
    long left = capacity();
    int holders = 0;
    List<Entry> seen = new ArrayList<>();
    for (Entry entry : inOrder) {
      boolean holds =
          holders == seen.size() && (entry.createRevision() <= granted || entry.units() <= left);
      seen.add(entry);
      if (holds) {
        left -= entry.units();
        holders++;
      } else if (!whole) {
        break;
      }
    }
    this.entries = List.copyOf(seen);
    this.holding = holders;
    this.cut = false;
    this.free = left;
  }

  private Line(Optional<PermitsText> permits, boolean semaphore) {
    this.semaphore = semaphore;
    this.permits = permits;
    this.entries = List.of();
    this.holding = 0;
    this.free = 0;
    this.cut = true;
  }

  /** A line that is too long to be read each time: who stands where is not known. */
  public static Line cut(ResourceId resource, KeyRange requests, Collection<KeyValue> some) {
    boolean semaphore = resource.kind() == ResourceKind.SEMAPHORE;
    return new Line(semaphore ? permits(requests, some) : Optional.empty(), semaphore);
  }

  private static Optional<PermitsText> permits(KeyRange requests, Collection<KeyValue> stored) {
    return stored.stream()
        .filter(each -> each.key().equals(requests.first()))
        .findFirst()
        .map(each -> PermitsText.parse(each.value()));
  }

  /** Those who hold and the first who waits, out of all in their order. */
  public static Line front(
      ResourceId resource, Optional<PermitsText> permits, Iterable<Entry> inOrder) {
    return new Line(resource.kind() == ResourceKind.SEMAPHORE, permits, inOrder, false);
  }

  /** Puts in line what is stored about a resource. */
  public static Line of(ResourceId resource, KeyRange requests, Collection<KeyValue> stored) {
    boolean semaphore = resource.kind() == ResourceKind.SEMAPHORE;
    List<Entry> entries =
        stored.stream()
            .filter(each -> !semaphore || !each.key().equals(requests.first()))
            .map(each -> Entry.of(requests, each))
            .sorted(Comparator.comparingLong(Entry::createRevision))
            .toList();
    return new Line(
        semaphore, semaphore ? permits(requests, stored) : Optional.empty(), entries, true);
  }

  /** What is set about the permits of a semaphore. */
  public Optional<PermitsText> permits() {
    return permits;
  }

  /** How many units there are; 0 when none are set. */
  public int capacity() {
    return semaphore ? permits.map(PermitsText::permits).orElse(0) : Request.ALL;
  }

  /** Whether nothing is known of who holds and who waits. */
  public boolean isCut() {
    return cut;
  }

  /** How many units nobody holds; negative after a reduction. */
  public long free() {
    return free;
  }

  /** Whether permits are set; always, for a lock. */
  public boolean isSet() {
    return !semaphore || permits.filter(text -> !text.deleted()).isPresent();
  }

  /** Whether a request for so many units waits in vain. */
  public boolean inVain(int units) {
    return !isSet() || units > capacity();
  }

  /** The entry of a request. */
  public Optional<Entry> find(RequestId id) {
    return entries.stream().filter(entry -> entry.id().equals(id)).findFirst();
  }

  /** The entry that carries the minimum hold of a grant. */
  public Optional<Entry> minimumHold(long sequence) {
    return entries.stream()
        .filter(
            entry -> entry.text().minimum().filter(hold -> hold.sequence() == sequence).isPresent())
        .findFirst();
  }

  /** Those that hold. */
  public List<Entry> holders() {
    return entries.subList(0, holding);
  }

  /** Those that wait. */
  public List<Entry> waiters() {
    return entries.subList(holding, entries.size());
  }

  /** Whether a request holds. */
  public boolean holds(RequestId id) {
    return holders().stream().anyMatch(entry -> entry.id().equals(id));
  }

  /** Whether a request of another session waits, as far as is known. */
  public boolean othersWait(long session) {
    return cut || waiters().stream().anyMatch(entry -> entry.session() != session);
  }

  /** How many stand before a request that waits, and itself; 0 if it does not, or is not known. */
  public int place(RequestId id) {
    List<Entry> waiters = waiters();
    for (int i = 0; i < waiters.size(); i++) {
      if (waiters.get(i).id().equals(id)) {
        return i + 1;
      }
    }
    return 0;
  }
}
