package dev.holdfast.jdbc;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.DatabaseProgram;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

class JdbcFenceTest {

  @Nested
  class Postgres extends JdbcFenceContract {
    Postgres() {
      super(DatabaseProgram.POSTGRESQL, "");
    }

    @Test
    void tableWithoutTheUniqueIndex_isRefused_becauseItsRowLockWouldAdmitASuccessor()
        throws Exception {
      try (TestTables bare = new TestTables(server)) {
        String table = bare.names().resource();
        try (LockClient client = LockClient.connect(StoreFixture.patient(bare.uri()));
            Lease lease = client.lock(name).acquire(WAIT);
            JdbcFence fence = JdbcFence.begin(connection, lease)) {
          execute(
              observer, "ALTER TABLE %1$s DROP CONSTRAINT %1$s_name_fence_key".formatted(table));
          fence.check();
          execute(observer, "UPDATE " + table + " SET fence = fence + 1");
        }
        assertThatThrownBy(() -> LockClient.connect(StoreFixture.patient(bare.uri())).close())
            .hasMessageContaining("unique index on (name, fence)");
      }
    }
  }

  @Nested
  @Tag("slow")
  class Mariadb extends JdbcFenceContract {
    Mariadb() {
      super(DatabaseProgram.MARIADB, "");
    }
  }

  @Nested
  @Tag("full")
  class MariadbWithSnapshotIsolation extends JdbcFenceContract {
    MariadbWithSnapshotIsolation() {
      super(DatabaseProgram.MARIADB, "&sessionVariables=innodb_snapshot_isolation=ON");
    }
  }

  @Nested
  @Tag("slow")
  class Mysql extends JdbcFenceContract {
    Mysql() {
      super(DatabaseProgram.MYSQL, "");
    }
  }
}
