package dev.holdfast.tck.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.ordered.OrderedSession;
import dev.holdfast.tck.VirtualSession;
import dev.holdfast.tck.time.VirtualTime;
import java.time.Duration;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/**
 * {@code OrderedSession} grants a lock to the first entry in the store's queue. It must not do so
 * from a cached copy of the queue that may be stale.
 */
class CachedGrantTest {
  private static final ResourceId LOCK = VirtualSession.resource("k");

  private final VirtualTime time = new VirtualTime();
  private final EntryServer server = new EntryServer("cached-grant", time, 0);

  @AfterEach
  void close() {
    server.close();
  }

  @Test
  void afterALongWait_aDeletedEntryIsNotGranted() {
    new VirtualSession(time, server.uri(), "holder").send("a");
    VirtualSession waiter = new VirtualSession(time, server.uri(), "waiter");
    waiter.send("b");
    waiter.send("c");
    OrderedSession session = (OrderedSession) waiter.session;
    time.advance(Duration.ofSeconds(1));

    // Delete a, and then b without a notification. The cache learns that b is first, but not that b
    // was deleted.
    server.delete(LOCK, entry -> entry.id().value().equals("a"));
    server.entries(LOCK).pollFirstEntry();
    time.runDueTasks();
    assertThat(session.grantedEntry(new RequestId("b"))).isEmpty();

    ((FakeOrderedSession) session).entries.publish(LOCK);
    time.runDueTasks();
    assertThat(session.grantedEntry(new RequestId("c"))).isPresent();
  }
}
