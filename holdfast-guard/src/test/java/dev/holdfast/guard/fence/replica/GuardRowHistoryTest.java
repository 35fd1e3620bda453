package dev.holdfast.guard.fence.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalStateException;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.guard.fence.table.GuardTable.Row;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** When a read that no token has protected turns out to be stale. */
class GuardRowHistoryTest {

  private static final Server PRIMARY = new Server(1, 1, 7, false);
  private static final Server REPLICA = new Server(2, 2, 7, false);
  private static final Server SUBSCRIBER = new Server(3, 3, 8, true);
  private static final Server OTHER_TENANT = new Server(4, 4, 8, false);
  private static final Row EARLIER = new Row(1, 5);

  @AutoClose private final LockClient locks = LockClient.connect("memory:");
  private Lease lease;

  @BeforeEach
  void acquire() throws InterruptedException {
    lease = locks.lock(UUID.randomUUID().toString()).acquire();
  }

  private GuardRowHistory afterReading(Server server) {
    GuardRowHistory history = new GuardRowHistory(lease, true, IllegalStateException::new);
    history.read(server, EARLIER);
    return history;
  }

  /** The row after this many further commits of the earlier holder. */
  private static Row after(int commits) {
    return new Row(EARLIER.token(), EARLIER.checks() + commits);
  }

  /** That row once the token is stored. */
  private Row raisedAfter(int commits) {
    return new Row(lease.fencingToken(), EARLIER.checks() + commits + 1);
  }

  @Test
  void oneMissedCommit_outdatesAReadFromTheServerOrItsCopies() {
    for (Server server : List.of(PRIMARY, REPLICA, SUBSCRIBER)) {
      afterReading(server).recorded(PRIMARY, after(0), raisedAfter(0));
      assertThatIllegalStateException()
          .isThrownBy(() -> afterReading(server).recorded(PRIMARY, after(1), raisedAfter(1)));
    }
    afterReading(OTHER_TENANT).recorded(PRIMARY, after(1), raisedAfter(1));
  }

  @Test
  void serverThatIsAheadOfThePrimary_isNotTakenForAStaleReplica() {
    GuardRowHistory history = new GuardRowHistory(lease, true, IllegalStateException::new);
    history.read(REPLICA, new Row(2, 5));

    history.recorded(PRIMARY, new Row(1, 3), new Row(lease.fencingToken(), 4));

    assertThat(history.isRecorded()).isTrue();
  }

  @Test
  void laterRead_doesNotReplaceTheFirst() {
    GuardRowHistory history = afterReading(REPLICA);
    history.read(REPLICA, raisedAfter(1));

    assertThatIllegalStateException()
        .isThrownBy(() -> history.recorded(PRIMARY, after(1), raisedAfter(1)));
  }

  @Test
  void tokenThatWasRolledBack_validatesTheReadAgain() {
    GuardRowHistory history = afterReading(PRIMARY);
    history.tokenRaised();
    history.recordedUncommitted(PRIMARY, after(0), raisedAfter(0));
    assertThat(history.isRecorded()).isFalse();
    assertThat(history.dependsOnServer()).isTrue();
    assertThat(history.needsReplacedRow()).isTrue();
    assertThat(history.awaitsFirstRecording(List.of(PRIMARY))).isTrue();

    history.tokenRaised();
    assertThatIllegalStateException()
        .isThrownBy(() -> history.recorded(PRIMARY, after(1), raisedAfter(1)));
  }

  @Test
  void reader_needsBothTheTokenAndTheCounterOfThePrimary() {
    GuardRowHistory reader = new GuardRowHistory(lease, false, IllegalStateException::new);
    assertThat(reader.isShownBy(EARLIER)).isFalse();
    reader.recorded(PRIMARY, new Row(2, 5), new Row(2, 5));

    assertThat(reader.isShownBy(new Row(2, 5))).isTrue();
    assertThat(reader.isShownBy(new Row(1, 5))).isFalse();
    assertThat(reader.isShownBy(new Row(2, 4))).isFalse();
  }
}
