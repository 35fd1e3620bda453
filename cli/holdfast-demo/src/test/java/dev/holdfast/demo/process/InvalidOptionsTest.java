package dev.holdfast.demo.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.file.Path;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Unusable options are rejected before any process is started. */
@Tag("slow")
class InvalidOptionsTest {

  @TempDir Path folder;

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "64 | failover --url redis://localhost:6379 | kills servers",
        "64 | pause --url rediss://localhost:6379 | --url must be redis://HOST:PORT",
        "64 | pause --url redis-cluster://localhost:6379 | --url must be redis://HOST:PORT",
        "64 | queue --url postgresql://127.0.0.1:1/app | counts the commands of a Redis server",
        "64 | pause --url postgresql://127.0.0.1:1/app?prefix=a-b | The table prefix must be",
        "64 | stop | NAME must be crash or overrun or failover or pause or queue or all, not 'stop'",
        "64 | pause --out /dev/null/here | --out can't be used",
        "64 | pause --out /proc | --out can't be used",
        "69 | pause --url redis://127.0.0.1:1 | The store at redis://127.0.0.1:1 can't be used",
      })
  void unusableOptions_areRejected(int code, String arguments, String message) throws Exception {
    try (DemoProcess demo = DemoProcess.start(folder, arguments.split(" ", -1))) {
      assertThat(demo.awaitExit()).as(demo.errors()).isEqualTo(code);

      assertThat(demo.errors()).contains(message);
      assertThat(demo.output()).isEmpty();
      assertThat(demo.leftoverFiles()).isEmpty();
    }
  }
}
