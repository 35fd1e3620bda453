package dev.holdfast.verification.docs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class ShellRunnerTest {

  @Test
  void backgroundJobIgnoringSigterm_isKilledWhenTheScriptEnds(@TempDir Path folder) {
    var result = new ShellRunner(folder).run("trap '' TERM; sleep 60 & echo $!; kill $!; exit 3");

    assertThat(result.exitCode()).isEqualTo(3);
    long job = Long.parseLong(result.output().strip());
    // The killed job may remain as a zombie process, which still has a handle but no command.
    await().until(() -> ProcessHandle.of(job).flatMap(it -> it.info().command()).isEmpty());
  }
}
