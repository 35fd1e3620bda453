package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** The command receives its arguments, streams and environment unchanged. */
@Tag("slow")
class CommandPassThroughTest {

  @TempDir Path folder;

  private CliProcess.Builder run(String... command) {
    List<String> arguments =
        new ArrayList<>(List.of("run", "x", "--quiet", "--url", "memory:", "--"));
    arguments.addAll(List.of(command));
    return CliProcess.command(folder, arguments.toArray(String[]::new));
  }

  @Test
  void arguments_arePassedUnchanged() throws IOException {
    List<String> args =
        List.of(
            "a b",
            "it's \"quoted\"",
            "line\nbreak",
            "",
            "-v",
            "--",
            "--help",
            "--wait",
            "$HOME",
            "*",
            "größe",
            "\\",
            "@file");
    List<String> command = new ArrayList<>(List.of("printf", "[%s]"));
    command.addAll(args);
    StringBuilder expected = new StringBuilder();
    args.forEach(arg -> expected.append('[').append(arg).append(']'));
    assertThat(run(command.toArray(String[]::new)).run().expect(0).out())
        .isEqualTo(expected.toString());
  }

  @Test
  void standardInput_reachesTheCommand() throws IOException {
    String input = "first\nsecond\n".repeat(10_000);
    assertThat(run("cat").input(input).run().expect(0).out()).isEqualTo(input);
  }

  @Test
  void standardOutputAndError_staySeparate() throws IOException {
    CliProcess.Result result = run("sh", "-c", "echo out; echo err >&2").run().expect(0);
    assertThat(result.out()).isEqualTo("out\n");
    assertThat(result.err()).isEqualTo("err\n");
  }

  @Test
  void environment_describesTheLock() throws IOException {
    String out =
        CliProcess.command(folder, "run", "a b", "--url", "memory:", "--lease", "1m", "--", "env")
            .environment("HOLDFAST_TOKEN", "1")
            .environment("UNRELATED", "stays")
            .run()
            .expect(0)
            .out();
    assertThat(out.lines())
        .contains("HOLDFAST_LOCK=a b", "HOLDFAST_STORE=memory:", "UNRELATED=stays")
        .anyMatch(line -> line.matches("HOLDFAST_TOKEN=[0-9]{15,}"))
        .anyMatch(line -> line.matches("HOLDFAST_LEASE=a%20b=[0-9]{15,}"))
        .anyMatch(line -> line.matches("HOLDFAST_LOCKS=a%20b=[0-9]{15,}"))
        .anyMatch(line -> line.matches("HOLDFAST_EXPIRES_IN=59400"));
  }

  @Test
  void nested_innermostLockWins() throws IOException {
    String java = ProcessHandle.current().info().command().orElseThrow();
    CliProcess.Result result =
        CliProcess.command(
                folder,
                "run",
                "outer",
                "--url",
                "memory:",
                "--",
                java,
                "-cp",
                System.getProperty("java.class.path"),
                "dev.holdfast.cli.Holdfast",
                "run",
                "inner",
                "--url",
                "memory:",
                "--",
                "sh",
                "-c",
                "echo $HOLDFAST_LOCK; echo $HOLDFAST_LOCKS; echo $HOLDFAST_TOKEN")
            .run()
            .expect(0);
    List<String> lines = result.out().lines().toList();
    assertThat(lines.get(0)).isEqualTo("inner");
    assertThat(lines.get(1)).matches("outer=[0-9]+ inner=" + lines.get(2));
  }

  @ParameterizedTest
  @ValueSource(strings = {"größe", "a b", "{tag}x", "日本", "\uD83D\uDD12", "@x", "a=b%20c", "$(x)"})
  void unusualLockName_reachesTheCommandUnchanged(String name) throws IOException {
    assertThat(
            CliProcess.command(
                    folder,
                    "run",
                    name,
                    "--url",
                    "memory:",
                    "--",
                    "sh",
                    "-c",
                    "printf %s \"$HOLDFAST_LOCK\"")
                .run()
                .expect(0)
                .out())
        .isEqualTo(name);
  }

  @Test
  void undecodableArgument_isRejected() throws IOException {
    // Without UTF-8, Java decodes all non-ASCII letters to U+FFFD, so different names would
    // collide.
    CliProcess.Result result =
        CliProcess.command(folder, "run", "größe", "--url", "memory:", "--", "true")
            .environment("LC_ALL", "C")
            .run()
            .expect(64);
    assertThat(result.err()).contains("cannot be passed on unchanged");
  }

  @Test
  void shellScriptWithoutInterpreterLine_runs() throws IOException {
    Path script = java.nio.file.Files.writeString(folder.resolve("script"), "exit 5\n");
    assertThat(script.toFile().setExecutable(true)).isTrue();
    run(script.toString()).run().expect(5);
  }

  @Test
  void workingDirectory_isInherited() throws IOException {
    assertThat(run("pwd").run().expect(0).out().strip()).isEqualTo(folder.toRealPath().toString());
  }
}
