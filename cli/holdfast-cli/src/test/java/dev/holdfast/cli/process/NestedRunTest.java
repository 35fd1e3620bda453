package dev.holdfast.cli.process;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.process.Waiting;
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

/** A run whose command runs {@code holdfast run} with the same name. */
@Tag("slow")
class NestedRunTest {

  private static final String INNER =
      Holdfast.program(List.of()).stream().map(word -> "'" + word + "'").collect(joining(" "))
          + " run job ";

  private final RedisServer server = RedisServer.start();
  @TempDir Path folder;

  @AfterEach
  void endAll() {
    Holdfast.endAllIn(folder);
    server.close();
  }

  private Holdfast.Ended run(String uri, String script) throws IOException {
    return Holdfast.command(folder, "run", "job", "-q", "--", "sh", "-c", script)
        .environment("HOLDFAST_URL", uri + Holdfast.PATIENT)
        .run();
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis:", "redis-plain:"})
  void itEndsAtOnceAsBusy(String scheme) throws IOException {
    Holdfast.Ended ended = run(server.uri().replace("redis:", scheme), INNER + "-q -- echo ran");

    assertThat(ended.expect(75).err()).contains("'job' is held by an enclosing 'holdfast run'");
    assertThat(ended.out()).isEmpty();
  }

  @Test
  void itKeepsTheBusyExitCode_andIsNotQuiet() throws IOException {
    Holdfast.Ended ended = run(server.uri(), INNER + "-qn -E 0 -- echo ran");

    assertThat(ended.expect(0).err()).contains("enclosing");
    assertThat(ended.out()).isEmpty();
  }

  @Test
  void inAnotherNamespace_itRuns() throws IOException {
    String script = INNER + "--url \"$HOLDFAST_URL&prefix=other\" -- echo ran";

    assertThat(run(server.uri(), script).expect(0).out()).isEqualTo("ran\n");
  }

  @Test
  void inTheBackground_itWaitsForTheEnclosingRun() throws IOException {
    String script = INNER + "-- touch ran 2>log & until grep -qs holdfast: log; do sleep 0.1; done";

    run(server.uri(), script).expect(0);

    Waiting.until(Holdfast.SOON, () -> Files.exists(folder.resolve("ran")), () -> "the inner run");
    assertThat(folder.resolve("log")).content().contains("waiting for 'job'");
  }
}
