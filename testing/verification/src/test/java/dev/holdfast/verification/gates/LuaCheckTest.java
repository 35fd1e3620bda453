package dev.holdfast.verification.gates;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.process.LineProcess;
import java.io.File;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Runs {@code dev/check-scripts} on a copy of the Lua scripts, with planted faults. */
class LuaCheckTest {

  private static final Path ROOT = Path.of("../..");
  private static final String SOURCES = "stores/holdfast-redis/src/main/";
  private static final String SCRIPTS = SOURCES + "resources/dev/holdfast/redis/script/";

  @TempDir Path folder;

  @BeforeEach
  void copyScripts() throws IOException {
    for (String program : List.of("luacheck", "shellcheck")) {
      Prerequisites.assume(
          Arrays.stream(System.getenv("PATH").split(File.pathSeparator))
              .anyMatch(directory -> Files.isExecutable(Path.of(directory, program))),
          program + " is not installed");
    }
    copy(".luacheckrc");
    copy("dev/check-scripts");
    copy(SOURCES + "java/dev/holdfast/redis/script/LinkedScript.java");
    try (Stream<Path> scripts = Files.list(ROOT.resolve(SCRIPTS))) {
      for (Path script : scripts.toList()) {
        copy(SCRIPTS + script.getFileName());
      }
    }
  }

  @Test
  void newScript_mayUseTheDefinitionsOfLibraries() throws IOException {
    Files.writeString(
        folder.resolve(SCRIPTS + "new-1.lua"),
        "return readPause(readShard(KEYS[1], ARGV[1])) + OVERLAP_MILLIS\n");

    assertThat(check(0)).contains("0 warnings / 0 errors");
  }

  @ParameterizedTest
  @CsvSource({"await-grace-3.lua", "grace.lua", "reclaim-lock-5.lua"})
  void misspelledName_fails(String name) throws IOException {
    Path script = folder.resolve(SCRIPTS + name);
    Files.writeString(script, Files.readString(script).replaceFirst("redis\\.call", "reids.call"));

    assertThat(check(1)).contains(name, "undefined variable 'reids'");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      textBlock =
          """
          return readShrad(KEYS[1]) | undefined variable 'readShrad'
          OVERLAP_MILLIS = 0        | read-only global variable 'OVERLAP_MILLIS'
          local readShard = 1       | unused variable 'readShard'
          return table.unpack(ARGV) | undefined field 'unpack'
          """)
  void faultInANewScript_fails(String source, String finding) throws IOException {
    Files.writeString(folder.resolve(SCRIPTS + "new-1.lua"), source + "\n");

    assertThat(check(1)).contains("new-1.lua:1:", finding);
  }

  @Test
  void fileInAnotherModule_isChecked_andSeesNoLibraries() throws IOException {
    Files.writeString(folder.resolve("other.lua"), "return readShard('" + "x".repeat(81) + "')\n");

    assertThat(check(1)).contains("undefined variable 'readShard'", "line is too long (101 > 100)");
  }

  private void copy(String file) throws IOException {
    Path target = folder.resolve(file);
    Files.createDirectories(target.getParent());
    Files.copy(ROOT.resolve(file), target, StandardCopyOption.COPY_ATTRIBUTES);
  }

  private String check(int expectedExitCode) {
    ProcessBuilder command = new ProcessBuilder(folder.resolve("dev/check-scripts").toString());
    try (LineProcess check = LineProcess.start("check-scripts", command)) {
      int exitCode = check.awaitExit(Duration.ofMinutes(1));
      String output = String.join("\n", check.lines());
      assertThat(exitCode).as(output + check.errorLines()).isEqualTo(expectedExitCode);
      return output;
    }
  }
}
