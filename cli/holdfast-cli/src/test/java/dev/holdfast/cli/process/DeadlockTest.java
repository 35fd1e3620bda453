package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.ChildJvm;
import dev.holdfast.testing.process.LineProcess;
import dev.holdfast.testing.process.Polling;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Real processes deadlock on real stores, and the CLI names and breaks the cycles. */
@Tag("slow")
class DeadlockTest {
  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final String PASSWORD = "s3cret";

  @TempDir Path folder;
  private final List<AutoCloseable> resources = new ArrayList<>();
  private String url;

  @AfterEach
  void tearDown() throws Exception {
    CliProcess.killAllIn(folder);
    Collections.reverse(resources);
    for (AutoCloseable resource : resources) {
      resource.close();
    }
  }

  @ParameterizedTest
  @ValueSource(strings = {"redis", "POSTGRESQL", "etcd", "zookeeper"})
  @CiCases("redis")
  void cyclesOfTwoAndThree_areNamedAndBroken_andOrderedLocksAreNot(String store) throws Exception {
    url = start(store);
    LockClient operator = closeLater(LockClient.connect(url));
    List<LineProcess> all =
        Stream.of("billing", "shipping", "audit").map(this::application).toList();
    nest(all.get(0), "account:7 order:42");
    nest(all.get(1), "order:42 account:7");
    nest(all.get(0), "x y");
    nest(all.get(1), "y z");
    nest(all.get(2), "z x");
    all.forEach(process -> process.send("ordered"));
    all.forEach(process -> process.send("go"));
    Polling.until(
        TIMEOUT,
        () -> {
          assertThat(operator.cycles("ordered:1")).isEmpty();
          return logged(all).size() >= 5;
        },
        () -> logged(all).toString());

    CliProcess doctor = cli("doctor");
    CliProcess json = cli("show y --json");
    String shown = cli("show order:42").awaitExit().expect(0).out();
    assertThat(shown)
        .containsSubsequence(
            "deadlock of 2 locks:",
            "billing (",
            "pid "
                + all.get(0).child().pid()
                + " thread worker) holds 'account:7' and waits for 'order:42'",
            "shipping (",
            "holds 'order:42' and waits for 'account:7'",
            "to break it: holdfast release account:7 --token ")
        .doesNotContain("3 locks");
    assertThat(json.awaitExit().expect(0).out())
        .containsSubsequence(
            "\"status\":\"deadlock\"",
            "billing",
            "shipping",
            "audit",
            "holdfast release x --token");
    String diagnosis = doctor.awaitExit().out();
    assertThat(diagnosis)
        .containsOnlyOnce("deadlock of 2 locks")
        .containsOnlyOnce("deadlock of 3 locks")
        .doesNotContain("ordered:");

    for (String line : diagnosis.lines().filter(it -> it.contains("holdfast release")).toList()) {
      paste(line);
    }
    Polling.until(
        TIMEOUT,
        () -> printed(all, "got ") == 5 && printed(all, "worked 3500") > 0,
        () -> "all threads to continue");
    assertThat(operator.cycles()).isEmpty();
    assertThat(logged(all))
        .hasSize(5)
        .allMatch(line -> line.contains("deadlock of") && !line.contains("ordered:"));
  }

  @ParameterizedTest
  @ValueSource(strings = {"password", "POSTGRESQL", "MARIADB", "etcd", "zookeeper"})
  @CiCases("password")
  void loopsOfAttempts_areNamedAndLoggedOnce_andThePastedCommandBreaksThem(String store)
      throws Exception {
    url = start(store);
    LockClient operator = closeLater(LockClient.connect(url));
    List<LineProcess> both = List.of(application("billing"), application("shipping"));
    hold(both.get(0), "retry a b 5000 0");
    hold(both.get(1), "retry b a 5000 0");
    hold(both.get(0), "retry -p q 0 200");
    hold(both.get(1), "retry q -p 0 200");
    hold(both.get(0), "retry m k+n 1000 0");
    hold(both.get(1), "nest n m");
    hold(both.get(0), "once x y");
    hold(both.get(1), "nest y x");
    both.forEach(process -> process.send("ordered"));
    both.forEach(process -> process.send("go"));
    Polling.until(
        TIMEOUT,
        () -> {
          assertThat(operator.cycles("ordered:1")).isEmpty();
          assertThat(operator.cycles("x")).isEmpty();
          return logged(both).size() >= 6 && printed(both, "busy b") > 0;
        },
        () -> logged(both).toString());

    CliProcess timed = cli("show a");
    CliProcess polled = cli("show q");
    assertThat(operator.cycles())
        .extracting(cycle -> cycle.links().get(0).holds())
        .containsExactlyInAnyOrder("a", "-p", "m");
    assertThat(operator.cycles("q")).noneMatch(LockCycle::deadlock);
    for (CliProcess show : List.of(timed, polled)) {
      String shown = show.awaitExit().expect(0).out();
      assertThat(shown).contains("to break it: ").doesNotContain(PASSWORD);
      paste(shown);
    }

    Polling.until(TIMEOUT, () -> printed(both, "got ") == 4, () -> "all loops to end");
    assertThat(logged(both)).hasSize(6);
  }

  @Tag("full")
  @ParameterizedTest
  @ValueSource(strings = {"cluster", "redisson", "MARIADB", "concurrency", "curator"})
  void otherDeployments_behaveAlike(String store) throws Exception {
    cyclesOfTwoAndThree_areNamedAndBroken_andOrderedLocksAreNot(store);
  }

  @Tag("full")
  @Test
  void pausedProcess_cannotConfirm_soItsCycleIsOnlyProbable() throws Exception {
    url = start("redis") + "&ttl=5m";
    List<LineProcess> both = List.of(application("billing"), application("shipping"));
    nest(both.get(0), "a b");
    nest(both.get(1), "b a");
    both.forEach(process -> process.send("go"));
    both.get(0).awaitError(line -> line.contains("deadlock"), TIMEOUT);
    both.get(0).pause();

    assertThat(cli("show a").awaitExit().expect(0).out())
        .contains("probable cycle of 2 locks")
        .doesNotContain("deadlock");
  }

  @Test
  void afterLocalHandoff_lsAndShowCountThreads_andTheTokenReleases() throws Exception {
    url = start("redis");
    LockClient client = closeLater(LockClient.connect(url));
    Lease first = client.lock("a").acquire();
    CompletableFuture<Lease> second = client.lock("a").note("second").acquireAsync();
    for (int i = 0; i < 50; i++) {
      var _ = client.lock("a").acquireAsync();
    }
    first.close();
    long token = second.join().fencingToken();
    Polling.until(
        TIMEOUT,
        () ->
            client
                .list("a")
                .anyMatch(lock ->
                    lock.waiting() == 50 && lock.holder().orElseThrow().fencingToken() == token),
        () -> "the report");

    assertThat(cli("ls").awaitExit().expect(0).out()).containsPattern(token + " +50");
    assertThat(cli("show a").awaitExit().expect(0).out())
        .contains("): second", "token     " + token, "waiters 21 to 50 ");
    cli("release a --token " + token).awaitExit().expect(0);
  }

  private String start(String store) {
    String options = CliProcess.LONG_CONNECT_TIMEOUT + "&timeout=10s";
    return switch (store) {
      case "redis" -> closeLater(RedisServer.start()).uri() + options;
      case "password" ->
          "redis://:%s@127.0.0.1:%d%s&prefix=shop"
              .formatted(
                  PASSWORD,
                  closeLater(RedisServer.builder().password(PASSWORD).start()).port(),
                  options);
      case "cluster" -> closeLater(RedisCluster.builder().replicas(0).start()).uri() + options;
      case "redisson" -> start("redis") + "&layout=redisson";
      case "etcd" -> closeLater(EtcdServer.start()).uri() + options;
      case "concurrency" -> start("etcd") + "&layout=concurrency";
      case "zookeeper" ->
          closeLater(ZooKeeperNode.start("maxSessionTimeout=60000")).uri() + options;
      case "curator" -> start("zookeeper") + "&layout=curator";
      default ->
          closeLater(DatabaseServer.start(DatabaseProgram.valueOf(store))).jdbcUrl()
              + options.replace('?', '&')
              + "&createTables=true";
    };
  }

  private <T extends AutoCloseable> T closeLater(T resource) {
    resources.add(resource);
    return resource;
  }

  private LineProcess application(String name) {
    return closeLater(ChildJvm.of(NestingMain.class, url, name).withClassArchive().start());
  }

  private CliProcess cli(String arguments) throws IOException {
    String connection = " --url " + url;
    if (url.contains(PASSWORD)) {
      connection += " --password-file " + Files.writeString(folder.resolve("password"), PASSWORD);
    }
    return CliProcess.command(folder, (arguments + connection).split(" ", -1)).start();
  }

  /** Runs the release command with which the text ends in a shell, as it is. */
  private void paste(String text) throws IOException {
    String command = text.substring(text.indexOf("holdfast release "));
    CliProcess.command(folder)
        .inScript("cli=(\"$@\"); holdfast() { \"${cli[@]}\" \"$@\"; }; " + command)
        .run()
        .expect(0);
  }

  private static void nest(LineProcess process, String locks) {
    hold(process, "nest " + locks);
  }

  private static void hold(LineProcess process, String command) {
    process.send(command);
    process.await("holding", TIMEOUT);
  }

  private static List<String> logged(List<LineProcess> processes) {
    return processes.stream()
        .flatMap(process -> process.errorLines().stream())
        .filter(line -> line.contains("how to break it"))
        .toList();
  }

  private static long printed(List<LineProcess> processes, String prefix) {
    return processes.stream()
        .flatMap(process -> process.lines().stream())
        .filter(line -> line.startsWith(prefix))
        .count();
  }
}
