package dev.holdfast.engine.flight;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockListener;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;
import jdk.jfr.Recording;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordingFile;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests the lock events in a Java Flight Recorder (JFR) recording. */
class FlightEventsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);

  private static List<RecordedEvent> eventsOfType(List<RecordedEvent> events, String kind) {
    return events.stream()
        .filter(event -> event.getEventType().getName().equals("dev.holdfast." + kind))
        .toList();
  }

  @Test
  void recording_showsRequestsReleasesLossesAndRenewals(@TempDir Path folder) throws Exception {
    AtomicInteger renewals = new AtomicInteger();
    LockListener renewalCounter =
        new LockListener() {
          @Override
          public void onRenewal(boolean success, Duration took) {
            renewals.incrementAndGet();
          }
        };
    Path file = folder.resolve("locks.jfr");
    try (Recording recording = new Recording();
        LockClient client =
            LockClient.builder("memory://FlightTest")
                .sessionTtl(Duration.ofSeconds(3))
                .listener(renewalCounter)
                .connect()) {
      recording.start();
      Lease lease = client.lock("held").acquire(TIMEOUT);
      assertThat(client.lock("held").tryAcquire(Duration.ZERO)).isEmpty();
      client.lock("async").acquireAsync(TIMEOUT).join().close();
      Lease lost = client.lock("lost").leaseTime(Duration.ofMillis(50)).acquire(TIMEOUT);
      await().atMost(TIMEOUT).until(() -> lost.lossReason().isPresent());
      await().atMost(TIMEOUT).until(() -> renewals.get() > 0);
      lease.close();
      recording.stop();
      recording.dump(file);
      List<RecordedEvent> events = RecordingFile.readAllEvents(file);

      assertThat(eventsOfType(events, "Acquire"))
          .extracting(event -> event.getString("lock") + " " + event.getString("outcome"))
          .contains("held STORE", "held NOT_ACQUIRED", "async STORE", "lost STORE");
      RecordedEvent holdEvent =
          eventsOfType(events, "Hold").stream()
              .filter(event -> event.getString("lock").equals("held"))
              .findFirst()
              .orElseThrow();
      assertThat(holdEvent.getLong("fencingToken")).isEqualTo(lease.fencingToken());
      assertThat(holdEvent.getString("kind")).isEqualTo("LOCK");
      assertThat(holdEvent.getBoolean("handedOn")).isFalse();
      assertThat(holdEvent.getDuration("held")).isGreaterThan(Duration.ofMillis(49));
      assertThat(eventsOfType(events, "Lost"))
          // The recording also has the events of other tests' clients.
          .filteredOn(event -> Set.of("held", "async", "lost").contains(event.getString("lock")))
          .extracting(event -> event.getString("lock") + " " + event.getString("reason"))
          .containsExactly("lost EXPIRED");
      assertThat(eventsOfType(events, "Renewal")).isNotEmpty();
    }
  }
}
