package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.server.RedisServer;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Password files against a Redis that requires a password. */
@Tag("slow")
class CredentialsTest {

  @TempDir Path folder;

  private final RedisServer server = RedisServer.builder().password("s3cret-1").start();

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
    server.close();
  }

  private CliProcess.Builder command(String line) {
    return CliProcess.command(folder, line.split(" ", -1))
        .environment(
            "HOLDFAST_URL", "redis://127.0.0.1:" + server.port() + CliProcess.LONG_CONNECT_TIMEOUT);
  }

  @Test
  void rotatedPassword_isReadOnReconnect_andByEveryCommand() throws IOException {
    Path file = Files.writeString(folder.resolve("pw"), "s3cret-1\n");
    CliProcess holder = command("run job --json --ttl 5m --password-file pw -- sleep 600").start();
    holder.awaitErr("acquired");

    Files.writeString(file, "");
    try (var admin = server.raw()) {
      admin.command("CONFIG", "SET", "requirepass", "s3cret-2");
      admin.command("CLIENT", "KILL", "USER", "default");
    }
    holder.awaitErr("the password file 'pw' is empty");
    Files.writeString(file, "s3cret-2 \n");
    holder.awaitErr("the password file 'pw' has leading or trailing spaces");
    Files.writeString(file, "\uFEFFs3cret-2\r\n");

    assertThat(command("ls").environment("HOLDFAST_PASSWORD_FILE", "pw").run().expect(0).err())
        .doesNotContain("password");
    command("show job").inScript("\"$@\" --password-file <(cat pw)").run().expect(0);
    // Succeeds only if the holder has reconnected and releases the lock.
    command("release job --any-holder --wait 25s --password-file pw").run().expect(0);
    assertThat(holder.awaitExit().expect(79).err()).doesNotContain("s3cret");
  }

  @ParameterizedTest
  @CsvSource({"ls, ' s3cret-1'", "doctor --json, 's3cret-1\t'", "run job -- true, s3cret-1\u00A0"})
  void surroundingSpace_causesOneWarning(String line, String password) throws IOException {
    Files.writeString(folder.resolve("pw"), password + "\r\n");
    assertThat(command(line).environment("HOLDFAST_PASSWORD_FILE", "pw").run().expect(69).err())
        .containsOnlyOnce("warning: the password file 'pw' has leading or trailing spaces")
        .doesNotContain("s3cret");
  }

  @Test
  void surroundingSpace_isPartOfThePassword_andQuietHidesItsWarning() throws IOException {
    Files.writeString(folder.resolve("pw"), "s3cret-1 \n");
    try (var admin = server.raw()) {
      admin.command("CONFIG", "SET", "requirepass", "s3cret-1 ");
    }
    assertThat(command("run job --quiet --password-file pw -- true").run().expect(0).err())
        .doesNotContain("password");
  }

  @Test
  void addressGivenAsName_isMaskedInNotices() throws IOException {
    assertThat(command("run redis://:s3cret@h --json --url memory: -- true").run().expect(0).err())
        .contains("NAME contains a password", "redis://:***@h")
        .doesNotContain("s3cret");
  }

  @Test
  void missingFile_isAUsageError() throws IOException {
    assertThat(command("ls --password-file nowhere").run().expect(64).err())
        .contains("the password file 'nowhere' does not exist", "holdfast ls --help");
  }
}
