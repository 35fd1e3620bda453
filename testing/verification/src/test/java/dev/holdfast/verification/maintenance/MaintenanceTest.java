package dev.holdfast.verification.maintenance;

import static dev.holdfast.testing.Depth.CI;
import static dev.holdfast.testing.Depth.FULL;
import static dev.holdfast.testing.server.DatabaseProgram.MARIADB;
import static dev.holdfast.testing.server.DatabaseProgram.MYSQL;
import static dev.holdfast.testing.server.DatabaseProgram.POSTGRESQL;

import dev.holdfast.testing.Depth;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

/**
 * Runs each procedure under a {@link Workload}, which asserts that no critical sections overlap,
 * that tokens rise, and that no call fails unless data is lost or the store is down.
 *
 * <p>{@code -Dprocedures=REGEX} selects procedures by name.
 */
@Tag("slow")
@Timeout(600)
class MaintenanceTest {

  record Procedure(Depth depth, String name, Workload.Step steps) {
    @Override
    public String toString() {
      return name;
    }
  }

  static Stream<Procedure> procedures() {
    int failovers = Depth.isSearch() ? 10 : 2;
    Pattern selected = Pattern.compile(System.getProperty("procedures", ""));
    return Stream.of(
            new Procedure(CI, "Redis restart", RedisProcedures::restart),
            new Procedure(FULL, "Redis restore", RedisProcedures::restore),
            new Procedure(
                FULL,
                "Redis Sentinel failover",
                () -> RedisProcedures.sentinelFailovers(failovers, "", false)),
            new Procedure(
                FULL,
                "Redis Sentinel with minReplicas",
                () -> RedisProcedures.sentinelFailovers(3, "?minReplicas=1", false)),
            new Procedure(
                CI,
                "Redis Sentinel with paused writes",
                () -> RedisProcedures.sentinelFailovers(1, "", true)),
            new Procedure(FULL, "Redis Cluster failover", RedisProcedures::clusterFailover),
            new Procedure(FULL, "Redis Cluster resharding", RedisProcedures::reshard),
            new Procedure(FULL, "etcd rolling restart", QuorumProcedures::etcdRollingRestart),
            new Procedure(FULL, "etcd authentication", QuorumProcedures::etcdAuthentication),
            new Procedure(FULL, "etcd restore", QuorumProcedures::etcdRestore),
            new Procedure(
                FULL, "ZooKeeper rolling restart", QuorumProcedures::zooKeeperRollingRestart),
            new Procedure(FULL, "ZooKeeper rebuild", QuorumProcedures::zooKeeperRebuild),
            new Procedure(FULL, "PostgreSQL restart", () -> SqlProcedures.restart(POSTGRESQL)),
            new Procedure(FULL, "PostgreSQL switchover", SqlProcedures::switchover),
            new Procedure(
                FULL,
                "PostgreSQL restore of an archive",
                () -> SqlProcedures.dumpAndRestore(POSTGRESQL, "pg_dump", "pg_restore")),
            new Procedure(
                FULL,
                "PostgreSQL restore of a script",
                () -> SqlProcedures.dumpAndRestore(POSTGRESQL, "pg_dump", "psql")),
            new Procedure(FULL, "MariaDB restart", () -> SqlProcedures.restart(MARIADB)),
            new Procedure(
                FULL,
                "MariaDB restore",
                () -> SqlProcedures.dumpAndRestore(MARIADB, "mariadb-dump", "mariadb")),
            new Procedure(FULL, "MySQL restart", () -> SqlProcedures.restart(MYSQL)),
            new Procedure(
                FULL,
                "MySQL restore",
                () -> SqlProcedures.dumpAndRestore(MYSQL, "mysqldump", "mysql")))
        .filter(procedure -> procedure.depth() == CI || Depth.isFull())
        .filter(procedure -> selected.matcher(procedure.name()).find());
  }

  @ParameterizedTest
  @MethodSource("procedures")
  void procedure_keepsLocksCorrect(Procedure procedure) throws Exception {
    procedure.steps().run();
  }
}
