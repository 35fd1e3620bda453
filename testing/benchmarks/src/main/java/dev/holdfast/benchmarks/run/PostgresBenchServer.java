package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.Map;

/**
 * PostgreSQL with its default cache size. Statement tracking is enabled only during {@link
 * #countCommands}.
 */
final class PostgresBenchServer extends SqlBenchServer {

  private static final String STATEMENTS = "SELECT coalesce(sum(calls), 0) FROM pg_stat_statements";

  PostgresBenchServer() {
    super(
        DatabaseProgram.POSTGRESQL,
        "--shared_buffers=128MB",
        "--max_connections=300",
        "--shared_preload_libraries=pg_stat_statements");
    sql.execute("CREATE EXTENSION pg_stat_statements");
    track("none");
  }

  @Override
  public ServerUsage usage() {
    ProcessHandle postmaster =
        ProcessHandle.of(queryNumber("SELECT pg_backend_pid()"))
            .flatMap(ProcessHandle::parent)
            .orElseThrow();
    return new ServerUsage(cpuMicros(postmaster), Map.of());
  }

  /** Counts the statements that succeed, including BEGIN and COMMIT. */
  @Override
  public CommandCounter countCommands() {
    track("top");
    long before = queryNumber(STATEMENTS);
    return new CommandCounter() {
      @Override
      public Map<String, Long> finish() {
        return Map.of("statement", queryNumber(STATEMENTS) - before);
      }

      @Override
      public void close() {
        track("none");
      }
    };
  }

  private void track(String level) {
    sql.execute("ALTER SYSTEM SET pg_stat_statements.track = '" + level + "'");
    sql.execute("SELECT pg_reload_conf()");
  }
}
