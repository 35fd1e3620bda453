package dev.holdfast.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.io.IOException;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class PasswordFileTest {

  private static final String PASSWORD = " s3crët $@ ";

  @TempDir Path folder;

  private Path write(String text, String charset) throws IOException {
    return Files.writeString(folder.resolve("password"), text, Charset.forName(charset));
  }

  private static final class Options {
    @CommandLine.Mixin final PasswordOption password = new PasswordOption();
  }

  private static PasswordOption option(String... arguments) {
    return CommandLine.populateCommand(new Options(), arguments).password;
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "\n", "\r\n", "\r", "\n \n"})
  void lineEndsAndByteOrderMarks_areDropped_spacesAreKept(String end) throws IOException {
    assertThat(new PasswordFile(write(PASSWORD + end, "UTF-8")).read()).isEqualTo(PASSWORD);
    Path marked = write("\uFEFF" + PASSWORD + end, "UTF-8");
    assertThat(new PasswordFile(marked).read()).isEqualTo(PASSWORD);
  }

  @Test
  void unusableFile_errorHasThePathButNotTheContent() throws IOException {
    assertRejected(folder.resolve("missing"), "does not exist");
    assertRejected(folder, "cannot be read");
    assertRejected(write("", "UTF-8"), "is empty");
    assertRejected(write("\uFEFF\r\n", "UTF-8"), "is empty");
    assertRejected(write("user\n" + PASSWORD, "UTF-8"), "has 2 lines");
    assertRejected(write(PASSWORD, "ISO-8859-1"), "is not UTF-8");
    assertRejected(write("s3cret", "UTF-16LE"), "is not UTF-8");
    assertRejected(write("\uFEFFs3cret\r\n", "UTF-16LE"), "is not UTF-8 text; save it as UTF-8");
    assertRejected(write("\uFEFFs3cret\r\n", "UTF-16BE"), "is not UTF-8 text; save it as UTF-8");
    assertRejected(write(PASSWORD.repeat(10_000), "UTF-8"), "is larger");
  }

  private static void assertRejected(Path file, String problem) {
    assertThatThrownBy(new PasswordFile(file)::supplier)
        .hasMessageContainingAll(file.toString(), problem)
        .hasMessageNotContaining("s3cr");
  }

  @Test
  void option_overridesTheUrl_whichOverridesTheVariable() throws IOException {
    String file = write(PASSWORD, "UTF-8").toString();
    Map<String, String> environment = Map.of("HOLDFAST_PASSWORD_FILE", file);
    Optional<String> withPassword = Optional.of("redis://app:old@cache/1");
    assertThat(option().credentials(Optional.of("redis://app@cache"), environment)).isPresent();
    assertThat(option().credentials(withPassword, environment)).isEmpty();
    Optional<String> jdbcUrl = Optional.of("jdbc:postgresql://db/app?user=app&password=old");
    assertThat(option().credentials(jdbcUrl, environment)).isEmpty();
    assertThat(option().credentials(Optional.empty(), environment)).isEmpty();

    PasswordOption given = option("--password-file", file);
    assertThat(given.credentials(withPassword, Map.of())).isPresent();
    assertThat(given.insertInto(withPassword))
        .contains("redis://app:%20s3cr%C3%ABt%20%24%40%20@cache/1");
    assertThat(given.insertInto(Optional.of("redis://cache:6379")))
        .contains("redis://:%20s3cr%C3%ABt%20%24%40%20@cache:6379");
    assertThatThrownBy(() -> given.credentials(Optional.empty(), Map.of()))
        .hasMessageContaining("--url");
  }
}
