package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.cli.report.Json;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.RedisVersion;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/**
 * The administrative commands {@code ls}, {@code show} and {@code release}, on locks held by other
 * processes.
 */
@Tag("slow")
class OperatorTest {

  private static final String HOLD_SCRIPT = "echo token $HOLDFAST_TOKEN ready; exec sleep 600";

  @TempDir Path folder;
  private @Nullable RedisServer server;
  private final List<CliProcess> started = new ArrayList<>();

  @AfterEach
  void tearDown() {
    started.forEach(CliProcess::kill);
    CliProcess.killAllIn(folder);
    if (server != null) {
      server.close();
    }
  }

  private CliProcess.Builder command(String... arguments) {
    CliProcess.Builder builder = CliProcess.command(folder, arguments);
    if (server != null) {
      builder.environment("HOLDFAST_URL", server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
    }
    return builder;
  }

  private CliProcess start(String... arguments) throws IOException {
    CliProcess run = command(arguments).start();
    started.add(run);
    return run;
  }

  private CliProcess startHolder(String name) throws IOException {
    CliProcess holder = start("run", name, "--note", "release 1.7", "--", "sh", "-c", HOLD_SCRIPT);
    holder.awaitOut("ready");
    return holder;
  }

  private static String token(CliProcess holder) {
    return holder.out().split(" ", -1)[1];
  }

  @Test
  void ls_listsLocksAndHolders() throws IOException {
    CliProcess holder = startHolder("demo");
    CliProcess other = startHolder("größe\nx");
    CliProcess waiter = start("run", "demo", "--", "true");
    waiter.awaitErr("place 1 of 1");
    List<String> lines = command("ls").run().expect(0).out().lines().toList();
    assertThat(lines).hasSize(3);
    assertThat(lines.get(0)).matches("NAME +KIND +HOLDER +PID +SINCE +EXPIRES-IN +TOKEN +WAITING");
    assertThat(lines.get(1))
        .matches(
            "demo +lock +holdfast-run@\\S+ +%d +[0-9:]{8} +[0-9]+s +%s +1"
                .formatted(holder.pid(), token(holder)));
    assertThat(lines.get(2)).startsWith("größe\\u{a}x  lock").contains(token(other));
    assertThat(command("ls", "gr*", "--limit", "1").run().expect(0).out().lines()).hasSize(2);
    assertThat(command("ls", "*", "--limit", "1").run().expect(0).err()).contains("--limit");
    assertThat(command("ls", "none*").run().expect(1).out()).isEmpty();
  }

  @Test
  void externalServer_supportsListShowAndRelease() throws IOException {
    server = RedisServer.builder().version(RedisVersion.EMBEDDED_6_2).password("pw").start();
    assertThat(command("ls").run().expect(1).err()).doesNotContain("embedded", "pw");
    CliProcess holder = startHolder("demo");
    assertThat(command("ls").run().expect(0).out()).contains("demo", token(holder));
    assertThat(command("show", "demo").run().expect(0).out()).contains("pid " + holder.pid());
    command("release", "demo", "--token", token(holder)).run().expect(0);
    holder.awaitExit().expect(79);
  }

  @Test
  void lockOfAnotherProgram_isNotRevoked() throws IOException {
    try (RedisServer redis = RedisServer.start(RedisVersion.EMBEDDED_6_2);
        RawRedis raw = redis.raw()) {
      raw.command("SET", "job", "theirs");
      String url = redis.uri().replace("redis://", "redis-plain://");
      assertThat(
              command("release", "job", "--any-holder", "--force", "--url", url)
                  .run()
                  .expect(75)
                  .err())
          .contains("another program");
      assertThat(raw.command("GET", "job")).isEqualTo("theirs");
    }
  }

  @Test
  void show_printsHolderAndWaiters() throws IOException {
    CliProcess holder = startHolder("demo");
    CliProcess waiter = start("run", "demo", "--note", "next", "--", "true");
    waiter.awaitErr("place 1 of 1");
    assertThat(command("show", "demo").run().expect(0).out())
        .contains(
            "lock 'demo': held",
            "pid " + holder.pid(),
            "release 1.7",
            token(holder),
            "waiter 1",
            "pid " + waiter.pid(),
            "next");
    assertThat(command("show", "other").run().expect(1).err()).contains("nobody holds 'other'");
  }

  @Test
  void json_printsOneLinePerLock_withStringTokens() throws IOException {
    CliProcess holder = startHolder("demo");
    Map<String, Object> line = Json.object(command("ls", "--json").run().expect(0).out().strip());
    assertThat(line).containsEntry("name", "demo").containsEntry("waiting", 0L);
    assertThat(line.get("holder").toString())
        .contains("token=" + token(holder), "note=release 1.7");
    Map<String, Object> view =
        Json.object(command("show", "demo", "--json").run().expect(0).out().strip());
    assertThat(view.get("holders").toString()).contains("token=" + token(holder));
    Map<String, Object> released =
        Json.object(
            command("release", "demo", "--any-holder", "--json").run().expect(0).out().strip());
    assertThat(released)
        .containsEntry("token", token(holder))
        .containsEntry("outcome", "released")
        .containsEntry("force", false);
    holder.awaitExit().expect(79);
  }

  @Test
  void release_byToken_stopsTheCommand_andWaiterAcquires() throws IOException {
    CliProcess holder = startHolder("demo");
    String token = token(holder);
    CliProcess waiter = start("run", "demo", "--", "echo", "in");
    waiter.awaitErr("place 1 of 1");
    assertThat(command("release", "demo", "--token", "7").run().expect(1).err())
        .contains("not held with the token 7");
    assertThat(holder.isAlive()).isTrue();
    assertThat(command("release", "demo", "--token", token).run().expect(0).out())
        .isEqualTo("released 'demo', token " + token + "\n");
    assertThat(holder.awaitExit().expect(79).err()).contains("an operator revoked it");
    assertThat(waiter.awaitExit().expect(0).out()).isEqualTo("in\n");
    assertThat(command("release", "demo", "--token", token).run().expect(1).out()).isEmpty();
  }

  @Test
  void release_waiterAcquiresOnlyAfterTheCommandHasExited() throws Exception {
    Path log = folder.resolve("log");
    String slowExitScript =
        "trap 'sleep 1; echo out >> log; exit 0' TERM; echo ready; while :; do sleep 0.1;"
            + " done";
    CliProcess holder =
        start("run", "demo", "--", "sh", "-c", slowExitScript.replace("log", log.toString()));
    holder.awaitOut("ready");
    CliProcess waiter = start("run", "demo", "--", "sh", "-c", "echo in >> " + log);
    waiter.awaitErr("place 1 of 1");
    command("release", "demo", "--any-holder").run().expect(0);
    holder.awaitExit().expect(79);
    waiter.awaitExit().expect(0);
    assertThat(Files.readString(log)).isEqualTo("out\nin\n");
  }

  @Test
  void release_commandIgnoringTerm_isKilledBeforeTheLockIsFreed() throws IOException {
    String ignoresTerm = "trap '' TERM; echo ready; while :; do sleep 0.1; done";
    CliProcess holder =
        start("run", "demo", "--kill-after", "500ms", "--", "sh", "-c", ignoresTerm);
    holder.awaitOut("ready");
    command("release", "demo", "--any-holder").run().expect(0);
    command("run", "demo", "--wait", "0", "--", "true").run().expect(0);
    assertThat(holder.awaitExit().expect(79).err()).contains("KILL follows in 500 ms");
  }

  @Test
  void release_pausedHolder_keepsTheLockUnlessForced() throws IOException {
    CliProcess holder = startHolder("demo");
    holder.pause();
    assertThat(command("release", "demo", "--any-holder", "--wait", "300ms").run().expect(75).err())
        .contains("has not released it within 300ms");
    command("run", "demo", "--wait", "0", "--", "true").run().expect(75);
    assertThat(command("release", "demo", "--any-holder", "--force").run().expect(0).err())
        .contains("by force");
    command("run", "demo", "--wait", "0", "--", "true").run().expect(0);
    holder.resume();
    assertThat(holder.awaitExit().expect(79).err()).contains("an operator revoked it");
  }

  @Test
  void controlCharactersInNamesAndNotes_areEscaped() throws IOException {
    String name = "{a} b\n\u001b[2J\u202e";
    CliProcess holder =
        start("run", name, "--note", "x\u001b]0;y\u0007", "--", "sh", "-c", HOLD_SCRIPT);
    holder.awaitOut("ready");
    String shown = "{a} b\\u{a}\\u{1b}[2J\\u{202e}";
    String list = command("ls", "{a} b*").run().expect(0).out();
    assertThat(list).contains(shown).doesNotContain("\u001b");
    assertThat(list.lines()).hasSize(2);
    String view = command("show", name).run().expect(0).out();
    assertThat(view).contains(shown, ": x ]0;y").doesNotContain("\u001b", "\u0007");
    CliProcess waiter = start("run", name, "--", "true");
    waiter.awaitErr("place 1 of 1");
    assertThat(waiter.err()).doesNotContain("\u001b", "\u0007");
    Map<String, Object> line =
        Json.object(command("ls", "--json", "{a}*").run().expect(0).out().strip());
    assertThat(line).containsEntry("name", name);
    assertThat(command("ls", "[a]*").run().expect(1).out()).isEmpty();
    assertThat(command("release", name, "--any-holder").run().expect(0).out()).contains(shown);
    waiter.awaitExit().expect(0);
  }

  @Test
  void invalidTokens_areRejected_andRevokeNothing() throws IOException {
    CliProcess holder = startHolder("demo");
    for (String token :
        List.of("9223372036854775808", "1e3", "0x10", "-1", "7 ", "", "1849201939281920000.0")) {
      command("release", "demo", "--token=" + token).run().expect(64);
    }
    command("release", "demo", "--token", "9223372036854775807").run().expect(1);
    command("release", "other", "--token", token(holder)).run().expect(1);
    assertThat(holder.isAlive()).isTrue();
  }

  @Test
  void noEmbeddedServer_isReported_andNoneIsStarted() throws IOException {
    for (String[] args :
        List.of(
            new String[] {"ls"},
            new String[] {"show", "demo"},
            new String[] {"release", "demo", "--any-holder"})) {
      CliProcess.Result result = command(args).run().expect(1);
      assertThat(result.out()).isEmpty();
      assertThat(result.err()).contains("no embedded Redis is running");
    }
    assertThat(Files.exists(folder.resolve("state"))).isFalse();
  }

  @Test
  void ls_isLimitedToAThousandLocks() throws IOException, InterruptedException {
    server = RedisServer.start();
    try (LockClient client = LockClient.connect(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT)) {
      for (int i = 0; i < 1_001; i++) {
        var _ = client.lock("job-" + i).acquire();
      }

      CliProcess.Result result = command("ls").run().expect(0);

      assertThat(result.out().lines().filter(line -> line.startsWith("job-"))).hasSize(1_000);
      assertThat(result.err()).contains("--limit");
    }
  }

  @Test
  void usageErrors_haveSpecificMessages() throws IOException {
    assertThat(command("release", "demo").run().expect(64).err()).contains("--token N");
    assertThat(command("release", "demo", "--token", "0").run().expect(64).err())
        .contains("positive");
    assertThat(command("release", "demo", "--token", "7", "--any-holder").run().expect(64).err())
        .contains("are mutually exclusive");
    assertThat(command("show").run().expect(64).err()).contains("NAME");
    for (String next : List.of("demo", "run", "other")) {
      assertThat(command("lock", next).run().expect(64).err())
          .contains("there is no command 'lock'; there are: run, ls");
    }
    assertThat(command("ls", "--limit", "0").run().expect(64).err()).contains("--limit");
    assertThat(command("ls", "--watch", "--interval", "499ms").run().expect(64).err())
        .contains("at least 500ms");
    String unreachable = "127.0.0.1:1";
    assertThat(command("ls", "--url", "redis://" + unreachable).run().expect(69).err())
        .contains(unreachable);
  }
}
