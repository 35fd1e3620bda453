package dev.holdfast.embedded;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Each test has its own state folder, and therefore its own server. */
@Tag("slow")
class SharedRedisTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(20);
  private static final Duration POLL_INTERVAL = Duration.ofMillis(1);

  @TempDir Path tempFolder;
  private final List<UserProcess> processes = new ArrayList<>();

  private Path stateFolder() {
    return tempFolder.resolve("state");
  }

  private UserProcess startUser() throws IOException {
    UserProcess process = UserProcess.start(stateFolder());
    processes.add(process);
    return process;
  }

  @AfterEach
  void tearDown() {
    processes.forEach(UserProcess::close);
    awaitCleanup();
  }

  /** Waits until no process runs in the folder, and it contains no file except the lock. */
  private void awaitCleanup() {
    await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);
    await()
        .atMost(TIMEOUT)
        .untilAsserted(() -> {
          if (Files.exists(stateFolder())) {
            try (Stream<Path> files = Files.list(stateFolder())) {
              assertThat(files.map(file -> file.getFileName().toString())).isSubsetOf("lock");
            }
          }
        });
  }

  /** Identifies this test's supervisor and server by their working directory. */
  static List<Long> processesIn(Path folder) {
    return ProcessHandle.allProcesses()
        .map(ProcessHandle::pid)
        .filter(pid -> workingFolder(pid).startsWith(folder.toString()))
        .toList();
  }

  private static String workingFolder(long pid) {
    try {
      return Files.readSymbolicLink(Path.of("/proc", Long.toString(pid), "cwd")).toString();
    } catch (IOException e) {
      return ""; // The process has exited.
    }
  }

  private long serverPid() {
    return ProcessHandle.allProcesses()
        .filter(process -> workingFolder(process.pid()).startsWith(tempFolder.toString()))
        .filter(process -> process.info().command().orElse("").matches(".*/(redis|valkey)-[^/]+"))
        .mapToLong(ProcessHandle::pid)
        .findFirst()
        .orElse(-1);
  }

  private static boolean responds(String uri) {
    return responds(URI.create(uri));
  }

  /** Has no timeout, because a live server can be slow on a busy machine. */
  private static boolean responds(URI uri) {
    try {
      return "+PONG".equals(RawRedis.execute(endpoint(uri), "PING"));
    } catch (IOException e) {
      return false;
    }
  }

  static Endpoint endpoint(URI uri) {
    return new Endpoint(uri.getPort(), uri.getUserInfo().substring(1));
  }

  private static void kill(long pid) {
    ProcessHandle.of(pid).orElseThrow().destroyForcibly();
  }

  @Test
  void joinIfUsed_joinsARunningServer_butStartsNone() throws Exception {
    assertThat(SharedRedis.joinIfUsed(stateFolder())).isEmpty();
    assertThat(Files.exists(stateFolder())).isFalse();
    try (SharedRedis first = SharedRedis.join(stateFolder())) {
      try (SharedRedis second = SharedRedis.joinIfUsed(stateFolder()).orElseThrow()) {
        assertThat(second.uriWithPassword()).isEqualTo(first.uriWithPassword());
        assertThat(second.startedHere()).isFalse();
      }
    }
    awaitCleanup();
    assertThat(SharedRedis.joinIfUsed(stateFolder())).isEmpty();
  }

  @Test
  void retainedData_outlivesTheServer_untilItsDeadline() throws Exception {
    try (SharedRedis first = SharedRedis.join(stateFolder())) {
      RawRedis.execute(endpoint(URI.create(first.uriWithPassword())), "INCR runs");
      first.retainFor(Duration.ofHours(1));
      first.retainFor(Duration.ofHours(-1));
    }
    await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);
    try (SharedRedis next = SharedRedis.joinIfUsed(stateFolder()).orElseThrow()) {
      assertThat(RawRedis.execute(endpoint(URI.create(next.uriWithPassword())), "INCR runs"))
          .isEqualTo(":2");
    }
    await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);
    try (Stream<Path> deadlines = Files.list(stateFolder().resolve("retained/retain"))) {
      Path deadline = deadlines.findFirst().orElseThrow();
      Files.move(deadline, deadline.resolveSibling("1"));
    }
    assertThat(SharedRedis.joinIfUsed(stateFolder())).isEmpty();
  }

  @Test
  void join_withoutOtherUsers_startsRedis() throws Exception {
    try (SharedRedis redis = SharedRedis.join(stateFolder())) {
      assertThat(redis.startedHere()).isTrue();
      assertThat(responds(redis.uriWithPassword())).isTrue();
      assertThat(redis.uriWithPassword()).contains(redis.address().substring("redis://".length()));
      assertThat(redis.address()).matches("redis://127\\.0\\.0\\.1:[0-9]+");
    }
    awaitCleanup();
  }

  @Test
  void join_whenItIsInUse_getsTheSameServer() throws Exception {
    try (SharedRedis first = SharedRedis.join(stateFolder());
        SharedRedis second = SharedRedis.join(stateFolder())) {
      assertThat(second.startedHere()).isFalse();
      assertThat(second.uriWithPassword()).isEqualTo(first.uriWithPassword());
      first.close();
      first.close();
      assertThat(responds(second.uriWithPassword())).isTrue();
    }
  }

  @Test
  void join_byEightProcessesAtOnce_getsOneServer() throws Exception {
    for (int i = 0; i < 8; i++) {
      startUser();
    }
    Set<String> uris = new HashSet<>();
    for (UserProcess process : processes) {
      uris.add(process.uri());
    }
    assertThat(uris).hasSize(1);
    assertThat(responds(uris.iterator().next())).isTrue();
    for (UserProcess process : processes) {
      process.shutDown();
    }
    awaitCleanup();
  }

  @Test
  void join_whileTheLastUserLeaves_alwaysGetsALiveServer() throws Exception {
    Callable<Void> joinAndLeave =
        () -> {
          for (int i = 0; i < 25; i++) {
            try (SharedRedis redis = SharedRedis.join(stateFolder())) {
              assertThat(responds(redis.uriWithPassword())).isTrue();
            }
          }
          return null;
        };
    ExecutorService pool = Executors.newFixedThreadPool(3);
    try {
      for (Future<Void> result :
          pool.invokeAll(List.of(joinAndLeave, joinAndLeave, joinAndLeave))) {
        result.get();
      }
    } finally {
      pool.shutdown();
    }
  }

  @Test
  void starterKilled_serverKeepsRunningForOtherUsers() throws Exception {
    UserProcess starter = startUser();
    String uri = starter.uri();
    UserProcess other = startUser();
    assertThat(other.uri()).isEqualTo(uri);

    starter.kill();
    UserProcess third = startUser();
    assertThat(third.uri()).isEqualTo(uri);
    assertThat(responds(uri)).isTrue();
  }

  @Test
  void lastUserKilled_serverStops() throws Exception {
    UserProcess only = startUser();
    only.uri();
    only.kill();
    awaitCleanup();
  }

  @Test
  void starterKilledDuringStartup_leaksNoFilesOrProcesses() throws Exception {
    for (int round = 0; round < 12; round++) {
      UserProcess starter = startUser();
      if (round % 2 == 0) {
        Path serverFolder = stateFolder().resolve("run");
        await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> Files.exists(serverFolder));
      } else {
        await().atMost(TIMEOUT).pollInterval(POLL_INTERVAL).until(() -> serverPid() > 0);
      }
      starter.kill();
      try (SharedRedis redis = SharedRedis.join(stateFolder())) {
        assertThat(responds(redis.uriWithPassword())).isTrue();
      }
    }
    awaitCleanup();
  }

  @Test
  void serverKilled_restartsAtTheSameAddressWithItsData() throws Exception {
    try (SharedRedis redis = SharedRedis.join(stateFolder())) {
      URI uri = URI.create(redis.uriWithPassword());
      Endpoint endpoint = endpoint(uri);
      assertThat(RawRedis.execute(endpoint, "SET held yes")).isEqualTo("+OK");
      long before = serverPid();

      kill(before);
      await().atMost(TIMEOUT).until(() -> responds(uri) && serverPid() != before);
      assertThat(RawRedis.execute(endpoint, "STRLEN held")).isEqualTo(":3");

      try (SharedRedis next = SharedRedis.join(stateFolder())) {
        assertThat(next.uriWithPassword()).isEqualTo(redis.uriWithPassword());
      }
    }
  }

  @Test
  void serverKilled_thenJoin_getsALiveServer() throws Exception {
    UserProcess user = startUser();
    String uri = user.uri();
    kill(serverPid());
    try (SharedRedis next = SharedRedis.join(stateFolder())) {
      assertThat(responds(next.uriWithPassword())).isTrue();
      assertThat(next.uriWithPassword()).isEqualTo(uri);
    }
  }

  @Test
  void serverAndSupervisorKilled_nextJoinReplacesThem_withTheData() throws Exception {
    try (SharedRedis redis = SharedRedis.join(stateFolder())) {
      URI uri = URI.create(redis.uriWithPassword());
      Endpoint endpoint = endpoint(uri);
      RawRedis.execute(endpoint, "SET held yes");
      processesIn(tempFolder).forEach(SharedRedisTest::kill);
      await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);

      try (SharedRedis next = SharedRedis.join(stateFolder())) {
        assertThat(next.startedHere()).isTrue();
        assertThat(next.uriWithPassword()).isEqualTo(redis.uriWithPassword());
        assertThat(RawRedis.execute(endpoint, "STRLEN held")).isEqualTo(":3");
        // The new supervisor must count the first handle too, so closing the second must not stop
        // the server.
        next.close();
        assertThat(responds(uri)).isTrue();
        try (SharedRedis third = SharedRedis.join(stateFolder())) {
          assertThat(third.startedHere()).isFalse();
        }
      }
    }
  }

  @Test
  void supervisorKilled_serverStops() throws Exception {
    UserProcess user = startUser();
    user.uri();
    long server = serverPid();
    ProcessHandle restartLoop = ProcessHandle.of(server).orElseThrow().parent().orElseThrow();
    kill(restartLoop.parent().orElseThrow().pid());
    await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);
    user.kill();
    // No process remains to clean up, so the next join has to.
    SharedRedis.join(stateFolder()).close();
  }

  @Test
  void folderDeleted_serverStillStopsWithItsLastUser() throws Exception {
    UserProcess user = startUser();
    user.uri();
    try (Stream<Path> files = Files.walk(stateFolder())) {
      for (Path file : files.sorted(Comparator.reverseOrder()).toList()) {
        Files.delete(file);
      }
    }
    assertThat(processesIn(tempFolder)).isNotEmpty();
    user.shutDown();
    await().atMost(TIMEOUT).until(() -> processesIn(tempFolder), List::isEmpty);
  }

  @Test
  void portOccupied_serverMovesToAnotherPort() throws Exception {
    try (SharedRedis redis = SharedRedis.join(stateFolder())) {
      URI uri = URI.create(redis.uriWithPassword());
      Endpoint endpoint = endpoint(uri);
      RawRedis.execute(endpoint, "SET held yes");
      try (RawRedis.OccupiedPort occupied = RawRedis.killAndOccupyPort(serverPid(), uri.getPort());
          SharedRedis next = SharedRedis.join(stateFolder())) {
        URI moved = URI.create(next.uriWithPassword());
        assertThat(moved.getPort()).isNotEqualTo(uri.getPort());
        assertThat(RawRedis.execute(endpoint(moved), "STRLEN held")).isEqualTo(":3");
      }
    }
  }

  @Test
  void folderAndServer_areAccessibleOnlyToTheOwner() throws Exception {
    Files.createDirectory(
        stateFolder(),
        PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rwxrwxrwx")));
    try (SharedRedis redis = SharedRedis.join(stateFolder())) {
      assertThat(PosixFilePermissions.toString(Files.getPosixFilePermissions(stateFolder())))
          .isEqualTo("rwx------");
      assertThat(RawRedis.executeWithoutPassword(URI.create(redis.address()).getPort(), "PING"))
          .startsWith("-NOAUTH");
    }
  }

  @Test
  void stateFolderIsAFile_throwsWithAHint() throws IOException {
    Files.writeString(stateFolder(), "");
    assertThatThrownBy(() -> SharedRedis.join(stateFolder()))
        .isInstanceOf(EmbeddedRedisException.class)
        .hasMessageContaining(stateFolder().toString())
        .hasMessageContaining("HOLDFAST_STATE_DIR");
    Files.delete(stateFolder());
  }

  @Test
  void stateFolder_usesTheHomeVariable_onlyIfTheUsersHomeIsUnusable(
      @TempDir Path home, @TempDir Path variable) {
    // Not even root can create this directory.
    String unusable = "/proc/sys/nonexistent";
    Map<String, String> environment = Map.of("HOME", variable.toString());

    assertThat(StateFolder.find(environment, unusable)).startsWithRaw(variable);
    assertThat(RedisBinary.cacheFolder(environment, unusable)).startsWithRaw(variable);
    assertThat(StateFolder.find(environment, home.toString())).startsWithRaw(home);
    assertThat(StateFolder.find(environment, home + "/new")).startsWithRaw(home);
    assertThat(StateFolder.find(Map.of("HOME", "."), unusable)).startsWithRaw(Path.of(unusable));
  }

  @Test
  void stateFolder_doesNotDependOnTheLoginSession() {
    Path defaultFolder = StateFolder.find(Map.of(), "/home/ann");
    assertThat(defaultFolder.toString()).startsWith("/home/ann/.cache/holdfast/shared-redis-");
    assertThat(
            StateFolder.find(
                Map.of("XDG_RUNTIME_DIR", "/run/user/1000", "HOME", "/elsewhere"), "/home/ann"))
        .isEqualTo(defaultFolder);
    assertThat(StateFolder.find(Map.of("HOME", "/home/ann"), "?")).isEqualTo(defaultFolder);
    assertThat(StateFolder.find(Map.of("HOLDFAST_STATE_DIR", "/srv/x"), "/home/ann"))
        .isEqualTo(Path.of("/srv/x"));
    assertThatThrownBy(() -> StateFolder.find(Map.of(), "?"))
        .isInstanceOf(EmbeddedRedisException.class)
        .hasMessageContaining("HOLDFAST_STATE_DIR");
  }
}
