package dev.holdfast.cli.process;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A {@code holdfast run} whose command starts another {@code holdfast run} for the same lock. */
@Tag("slow")
class NestedRunTest {

  private static final String INNER_RUN =
      CliProcess.cliCommand(List.of()).stream().map(arg -> "'" + arg + "'").collect(joining(" "))
          + " run job ";

  private final RedisServer server = RedisServer.start();
  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
    server.close();
  }

  private CliProcess.Result run(String uri, String script) throws IOException {
    return CliProcess.command(folder, "run", "job", "-q", "--", "sh", "-c", script)
        .environment("HOLDFAST_URL", uri + CliProcess.LONG_CONNECT_TIMEOUT)
        .run();
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis:", "redis-plain:"})
  void nestedRun_exitsBusyAtOnce(String scheme) throws IOException {
    CliProcess.Result result =
        run(server.uri().replace("redis:", scheme), INNER_RUN + "-q -- echo ran");

    assertThat(result.expect(75).err()).contains("'job' is held by an enclosing 'holdfast run'");
    assertThat(result.out()).isEmpty();
  }

  @Test
  void nestedRun_usesTheBusyExitCode_andReportsDespiteQuiet() throws IOException {
    CliProcess.Result result = run(server.uri(), INNER_RUN + "-qn -E 0 -- echo ran");

    assertThat(result.expect(0).err()).contains("enclosing");
    assertThat(result.out()).isEmpty();
  }

  @Test
  void nestedRun_inAnotherNamespace_runs() throws IOException {
    String script = INNER_RUN + "--url \"$HOLDFAST_URL&prefix=other\" -- echo ran";

    assertThat(run(server.uri(), script).expect(0).out()).isEqualTo("ran\n");
  }

  @Test
  void nestedRun_inTheBackground_waitsForTheEnclosingRun() throws IOException {
    String script =
        INNER_RUN + "-- touch ran 2>log & until grep -qs holdfast: log; do sleep 0.1; done";

    run(server.uri(), script).expect(0);

    Polling.until(
        CliProcess.TIMEOUT, () -> Files.exists(folder.resolve("ran")), () -> "the inner run");
    assertThat(folder.resolve("log")).content().contains("waiting for 'job'");
  }
}
