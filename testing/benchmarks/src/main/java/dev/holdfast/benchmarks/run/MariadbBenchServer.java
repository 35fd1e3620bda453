package dev.holdfast.benchmarks.run;

import dev.holdfast.benchmarks.measure.CommandStats;
import dev.holdfast.benchmarks.measure.ServerUsage;
import dev.holdfast.testing.server.DatabaseProgram;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Objects;

/** MariaDB with its default cache and log sizes. It counts statements, but does not time them. */
final class MariadbBenchServer extends SqlBenchServer {

  MariadbBenchServer() {
    super(
        DatabaseProgram.MARIADB,
        "--innodb-buffer-pool-size=128M",
        "--innodb-log-file-size=96M",
        "--max-connections=300");
  }

  @Override
  public ServerUsage usage() {
    long statements = queryNumber("SHOW GLOBAL STATUS LIKE 'Questions'");
    return new ServerUsage(
        cpuMicros(process()), Map.of("statement", new CommandStats(statements, 0)));
  }

  private ProcessHandle process() {
    Path pidFile =
        Path.of(Objects.requireNonNull(sql.queryForObject("SELECT @@pid_file", String.class)));
    try {
      return ProcessHandle.of(Long.parseLong(Files.readString(pidFile).strip())).orElseThrow();
    } catch (IOException e) {
      throw new UncheckedIOException(e);
    }
  }
}
