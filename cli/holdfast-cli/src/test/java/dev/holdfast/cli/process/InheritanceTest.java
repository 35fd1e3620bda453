package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.file.Path;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/**
 * When started through the start script, a command inherits the same process state as without
 * Holdfast.
 */
@Tag("slow")
class InheritanceTest {

  @TempDir Path folder;

  @AfterEach
  void tearDown() {
    CliProcess.killAllIn(folder);
  }

  private CliProcess.Builder script(String script) {
    return CliProcess.command(folder, "run", "x", "-q", "--url", "memory:", "--")
        .installed()
        .inScript(script);
  }

  /**
   * Runs the script twice and compares the output: with Holdfast as {@code "$@"}, and with {@code
   * env}, which runs a command unchanged.
   */
  private void assertSameOutputWithoutHoldfast(String script) throws IOException {
    CliProcess.Result result =
        script("f() {\n" + script + "\n}; f \"$@\" >a; f env >b; test -s a && diff a b | cat -v")
            .run()
            .expect(0);
    assertThat(result.out() + result.err()).isEmpty();
  }

  @Test
  void descriptors_areInherited() throws IOException {
    assertSameOutputWithoutHoldfast(
        """
        printf 'skipped\\nrest\\n' >file; exec 3<file 30<<<text 200>written; read -r <&3
        "$@" bash -c 'ls /proc/$$/fd; cat $0; cat <&3; cat <&30; echo w >&200' <(echo pipe)
        cat written
        """);
  }

  @Test
  void undecodableArguments_keepTheirBytes() throws IOException {
    assertSameOutputWithoutHoldfast(
        "\"$@\" printf '[%s]' $'caf\\xe9' '' $'\\xff\\xfe' $'\\xe2\\x82' ''");
  }

  @Test
  void closedDescriptorsAndLimits_areInherited() throws IOException {
    assertSameOutputWithoutHoldfast("ulimit -Sn 100; \"$@\" sh -c 'ls /proc/$$/fd; ulimit -n' <&-");
  }

  @ParameterizedTest
  @ValueSource(strings = {"", "--block-signal=USR1,TERM --ignore-signal=HUP,QUIT,PIPE,USR2"})
  void signalSettings_areInherited(String settings) throws IOException {
    assertSameOutputWithoutHoldfast(
        "env " + settings + " \"$@\" grep -E 'Sig(Blk|Ign)' /proc/self/status");
  }

  @Test
  void environment_isInherited() throws IOException {
    assertSameOutputWithoutHoldfast(
        """
        export -f f
        env -u PWD -u LC_ALL a.b=1 IFS=x bytes=$'\\xff\\n' big=$(printf %0120000d 0) LANG=xx_XX.UTF-8 \\
          JAVA_TOOL_OPTIONS=-XX:+UseG1GC JDK_JAVA_OPTIONS=-bad _JAVA_OPTIONS=-Xms512m \\
          "$@" env word=café | grep -avE '^(HOLDFAST_(LOCKS?|TOKEN|LEASE|STORE|RUN_.*)|word)='
        """);
  }

  @Test
  void urlBeforeTheSubcommand_selectsTheStore_andDescriptorsAreInherited() throws IOException {
    CliProcess.Result result =
        CliProcess.command(folder, "--url", "memory://a", "run", "x", "-w", "30", "--")
            .installed()
            .inScript("\"$@\" sh -c 'echo $HOLDFAST_STORE; cat <&7' 7<<<inherited")
            .run();
    assertThat(result.expect(0).out()).isEqualTo("memory://a\ninherited\n");
  }

  @Test
  void withoutNativeCalls_theCommandStillRuns() throws IOException {
    CliProcess.Result result =
        CliProcess.command(folder, "run", "x", "--url", "memory:", "--", "env")
            .installed()
            .jvmOptions("-Djna.nounpack=true")
            .environment("JAVA_TOOL_OPTIONS", "-bad")
            .run()
            .expect(0);
    assertThat(result.out()).contains("JAVA_TOOL_OPTIONS=-bad").doesNotContain("HOLDFAST_CALLER");
    assertThat(result.err()).contains("native calls are unavailable");
  }

  @ParameterizedTest
  @ValueSource(strings = {"700", "777"})
  void classList_isWrittenOnlyToAPrivateCache(String mode) throws IOException {
    String script =
        "mkdir -m " + mode + " cache; XDG_CACHE_HOME=$PWD/cache \"$@\" find cache -name 'list.*'";
    assertThat(script(script).run().expect(0).out().lines()).hasSize(mode.equals("700") ? 1 : 0);
  }

  @Test
  void classArchive_doesNotDelayTheCommand() throws IOException {
    // The start script builds a class data sharing archive in the background. This java wrapper
    // stalls that build until the second command has ended.
    String script =
        """
        mkdir -m 700 cache; export XDG_CACHE_HOME=$PWD/cache
        cat >java <<END
        #!/bin/sh
        case "\\$*" in *-Xshare:dump*) until [ -e ran ]; do sleep 0.1; done ;; esac
        exec "$HOLDFAST_JAVA" "\\$@"
        END
        chmod +x java; HOLDFAST_JAVA=$PWD/java
        "$@" true; "$@" echo second | cat; touch ran
        while [ -e cache/holdfast/classes-*/part ]; do sleep 0.1; done
        find cache -name archive | wc -l
        """;
    assertThat(script(script).run().expect(0).out().lines()).containsExactly("second", "1");
  }
}
