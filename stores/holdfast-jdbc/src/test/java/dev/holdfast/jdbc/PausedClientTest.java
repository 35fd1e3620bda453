package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.DistributedLock;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.tck.fixture.Waits;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import java.sql.SQLException;
import java.time.Duration;
import org.junit.jupiter.api.Tag;

@Tag("slow")
class PausedClientTest {

  private static final int NAMES = 8;
  private static final int PAUSES = 30;

  /** Locks and unlocks as fast as it can, with two threads for each name. */
  static final class Load {
    public static void main(String[] arguments) {
      LockClient client = LockClient.connect(arguments[0]);
      for (int i = 0; i < 2 * NAMES; i++) {
        DistributedLock lock = client.fairLock("job-" + i % NAMES);
        new Thread(() -> loop(lock)).start();
      }
    }

    private static void loop(DistributedLock lock) {
      while (true) {
        try {
          lock.acquire().close();
        } catch (HoldfastException | LockLostException expectedAfterALongPause) {
          System.err.println(expectedAfterALongPause);
        } catch (InterruptedException stopped) {
          return;
        }
      }
    }
  }

  @OnEachDatabase
  @CiCases("POSTGRESQL")
  void clientStoppedUnderLoad_leavesNoRowLocked_andItsLocksExpire(StoreFixture database)
      throws Exception {
    LineProcess child =
        database.closeLater(
            ChildJvm.of(Load.class, database.tables().uri() + "&ttl=2s&connectTimeout=1m").start());
    String resources = database.resourceTable();
    Waits.await("the load")
        .atMost(Duration.ofSeconds(60))
        .until(() -> database.count(resources) == NAMES);

    for (int pause = 0; pause < PAUSES; pause++) {
      child.resume();
      long resumed = database.clock();
      Waits.await("a write")
          .until(() -> database.count(resources + " WHERE version > " + resumed) > 0);
      child.pause();
      // A statement that the server has received may still be running.
      Waits.await("all rows to be unlocked")
          .until(() ->
              isUnlocked(database, resources) && isUnlocked(database, database.sessionTable()));
    }

    LockClient successor = database.client();
    for (int i = 0; i < NAMES; i++) {
      assertThat(successor.lock("job-" + i).tryAcquire(Waits.TIMEOUT)).isPresent();
    }
  }

  private static boolean isUnlocked(StoreFixture database, String table) throws SQLException {
    String probe = "SELECT 1 FROM " + table + " FOR UPDATE SKIP LOCKED";
    return database.direct().sql().query(probe, row -> true).size() == database.count(table);
  }
}
