package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("slow")
class SnippetServersTest {

  @Test
  void postgresAddresses_reachDatabasesWithLockTables() throws InterruptedException {
    String addresses =
        "postgresql://localhost/app postgres://ann:secret@localhost:5432/app"
            + " jdbc:postgresql://localhost/shop?user=bob";
    try (SnippetServers servers = SnippetServers.neededBy(addresses)) {
      String[] replaced = servers.replaceAddresses(addresses).split(" ", -1);
      try (LockClient holder = LockClient.connect(replaced[0]);
          LockClient sameDatabase = LockClient.connect(replaced[1]);
          LockClient otherDatabase = LockClient.connect(replaced[2]);
          Lease lease = holder.lock("report").acquire()) {
        assertThat(lease.isHeld()).isTrue();
        assertThat(sameDatabase.lock("report").isLocked()).isTrue();
        assertThat(otherDatabase.lock("report").isLocked()).isFalse();
      }
    }
  }
}
