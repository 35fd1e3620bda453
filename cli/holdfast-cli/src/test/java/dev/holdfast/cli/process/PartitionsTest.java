package dev.holdfast.cli.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.assertj.core.api.InstanceOfAssertFactories.LIST;
import static org.assertj.core.api.InstanceOfAssertFactories.MAP;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.LockSummary;
import dev.holdfast.PartitionGroup;
import dev.holdfast.PartitionWorker;
import dev.holdfast.Partitions;
import dev.holdfast.cli.report.Json;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.codec.MemberNote.Kind;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** {@code holdfast partitions} as a real process, with members in the test's process. */
@Tag("slow")
class PartitionsTest {

  private static final Duration TIMEOUT = Duration.ofSeconds(60);
  private static final long PID = ProcessHandle.current().pid();
  private static final PartitionWorker IDLE = partition -> partition.sleep(Duration.ofHours(1));

  @AutoClose private static final RedisServer REDIS = RedisServer.start();
  private static final String URL = REDIS.uri() + CliProcess.LONG_CONNECT_TIMEOUT;

  @TempDir Path folder;

  private CliProcess.Result cli(String url, String... arguments) throws IOException {
    return CliProcess.command(folder, arguments).environment("HOLDFAST_URL", url).run();
  }

  /** The lines of the output, with one bar in place of the space between columns. */
  private List<String> table(String group) throws IOException {
    return cli(URL, "partitions", group).expect(0).out().replaceAll("  +", "|").lines().toList();
  }

  private Map<String, Object> json(String url, String group) throws IOException {
    return Json.object(cli(url, "partitions", group, "--json").expect(0).out());
  }

  private static LockClient connect(String url, String name) {
    return LockClient.builder(url).clientName(name).shutdownGrace(Duration.ZERO).connect();
  }

  private static void awaitShares(int share, Partitions... members) {
    await()
        .atMost(TIMEOUT)
        .until(() -> Stream.of(members).allMatch(it -> it.status().owned().size() == share));
  }

  private static List<Long> owned(Partitions member) {
    return member.status().owned().stream().map(Long::valueOf).toList();
  }

  /** The name is also a pattern, which matches the other group's locks but not its own. */
  private void checkLargestGroup(String url) throws IOException {
    String name = "a*b?\\c%_[d]";
    try (LockClient one = connect(url, "one");
        LockClient two = connect(url, "two");
        Partitions first = one.partitions(name, PartitionGroup.COUNT_MAX).start(IDLE);
        Partitions second = two.partitions(name, PartitionGroup.COUNT_MAX).start(IDLE);
        Partitions similar = two.partitions("axbyc%_[d]", 1).start(IDLE);
        Partitions nested = two.partitions(name + "/0", 1).start(IDLE)) {
      awaitShares(PartitionGroup.COUNT_MAX / 2, first, second);
      awaitShares(1, similar, nested);

      Map<String, Object> group = json(url, name);

      assertThat(group)
          .containsEntry("count", 1024L)
          .containsEntry("unowned", List.of())
          .containsEntry("otherHolders", List.of());
      assertThat(group.get("members"))
          .asInstanceOf(LIST)
          .extracting("client", "pid", "partitions")
          .containsExactly(tuple("one", PID, owned(first)), tuple("two", PID, owned(second)));
      assertThat(cli(url, "partitions", name).expect(0).out())
          .startsWith("group '" + name + "': 1024 partitions, 2 members, none without an owner\n")
          .hasLineCount(4);
      assertThat(cli(url, "doctor").out()).contains("(ok: ").doesNotContain(name);
    }
  }

  @Test
  void largestGroup_hasOneLineForEachMember() throws IOException {
    checkLargestGroup(URL);
  }

  @ParameterizedTest
  @EnumSource(names = {"POSTGRESQL", "MARIADB"})
  @Tag("full")
  void largestGroup_isShownInSql(DatabaseProgram program) throws IOException {
    try (DatabaseServer server = DatabaseServer.start(program)) {
      // Connecting creates the database.
      server.raw().execute();
      checkLargestGroup(server.jdbcUrl() + "&createTables=true");
    }
  }

  @Test
  @Tag("full")
  void largestGroup_isShownOnEtcd() throws IOException {
    try (EtcdServer server = EtcdServer.start()) {
      checkLargestGroup(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
    }
  }

  @Test
  @Tag("full")
  void largestGroup_isShownOnZooKeeper() throws IOException {
    try (ZooKeeperNode server = ZooKeeperNode.start("maxSessionTimeout=60000")) {
      checkLargestGroup(server.uri() + CliProcess.LONG_CONNECT_TIMEOUT);
    }
  }

  @Test
  void quotesAndControlCharacters_stayText_forTwoMembersOfOneClient() throws IOException {
    String name = "it's \"a\"\n\033[2J";
    try (LockClient client = connect(URL, "x\",\"pid\":1\u202e\033[31m\ny");
        Partitions first = client.partitions(name, 2).start(IDLE);
        Partitions second = client.partitions(name, 2).start(IDLE)) {
      awaitShares(1, first, second);

      List<String> lines = table(name);
      Map<String, Object> group = json(URL, name);

      assertThat(lines).hasSize(4).allMatch(line -> line.matches("[ -~]+"));
      assertThat(lines.get(0)).startsWith("group 'it's \"a\"\\u{a}\\u{1b}[2J': 2 partitions");
      assertThat(lines.get(2))
          .startsWith("x\",\"pid\":1\\u{202e}")
          .endsWith("|" + PID + "|active|1|" + owned(first).get(0));
      assertThat(group).containsEntry("name", name);
      assertThat(group.get("members"))
          .asInstanceOf(LIST)
          .extracting("pid", "partitions")
          .containsExactly(tuple(PID, owned(first)), tuple(PID, owned(second)));
    }
  }

  @Test
  void leavingMember_keepsOnlyThePartitionOfItsSlowWorker() throws Exception {
    CountDownLatch finish = new CountDownLatch(1);
    try (LockClient client = connect(URL, "billing");
        Partitions member =
            client
                .partitions("leaving", 6)
                .stopTimeout(Duration.ofHours(1))
                .start(partition -> {
                  if (partition.index() == 3) {
                    finish.await();
                  }
                  IDLE.run(partition);
                })) {
      try {
        awaitShares(6, member);
        var _ = member.closeAsync();
        // The member lock with both entries, and one partition.
        await()
            .atMost(TIMEOUT)
            .until(() -> client.list("leaving/*").mapToInt(LockSummary::holders).sum() == 3);

        List<String> lines = table("leaving");

        assertThat(lines).hasSize(4);
        assertThat(lines.get(0))
            .isEqualTo("group 'leaving': 6 partitions, 1 member, 5 without an owner");
        assertThat(lines.get(1)).isEqualTo("CLIENT|HOST|PID|STATE|OWNS|PARTITIONS");
        assertThat(lines.get(2)).startsWith("billing|").endsWith("|" + PID + "|leaving|1|3");
        assertThat(lines.get(3)).isEqualTo("without an owner: 0-2,4-5");
        assertThat(json(URL, "leaving")).containsEntry("unowned", List.of(0L, 1L, 2L, 4L, 5L));
      } finally {
        finish.countDown();
      }
    }
  }

  /** A real member has these entries only briefly, or after ten seconds of failures. */
  @Test
  void failingMemberWithAnotherCount_andHolderThatIsNoMember_areMarked() throws Exception {
    try (LockClient client = connect(URL, "billing");
        LockClient other = connect(URL, "other")) {
      other.lock("mixed/1").acquire(TIMEOUT);
      awaitShares(2, client.partitions("mixed", 3).start(IDLE));
      MemberNote note = new MemberNote(Kind.MEMBER, 255, 0, 999_999_999);
      for (String text : List.of(note.text(), note.as(Kind.FAILING).text(), "no member")) {
        other.readWriteLock("mixed/members").readLock().fair().note(text).acquire(TIMEOUT);
      }

      List<String> lines = table("mixed");
      Map<String, Object> group = json(URL, "mixed");

      assertThat(lines).hasSize(6);
      assertThat(lines.get(2)).startsWith("billing|").endsWith("|active|2|0,2");
      assertThat(lines.get(3)).startsWith("other|").endsWith("|failing, count is 999999999|0|-");
      assertThat(lines.get(4)).startsWith("other|").endsWith("|not a member|1|1");
      assertThat(lines.get(5)).startsWith("The members have different counts.");
      assertThat(group.get("members"))
          .asInstanceOf(LIST)
          .element(1, MAP)
          .containsEntry("id", "00000000000000ff")
          .containsEntry("count", 999_999_999L)
          .containsEntry("leaving", false)
          .containsEntry("failing", true);
      assertThat(group.get("otherHolders"))
          .asInstanceOf(LIST)
          .extracting("client", "partitions")
          .containsExactly(tuple("other", List.of(1L)));
    }
  }

  @Test
  void nameThatIsNoGroup_exitsLikeShow() throws Exception {
    try (LockClient client = connect(URL, "billing")) {
      client.lock("plain/members").acquire(TIMEOUT);
      client.lock("plain/0").acquire(TIMEOUT);

      CliProcess.Result result = cli(URL, "partitions", "plain", "--json").expect(1);

      assertThat(result.out()).isEmpty();
      assertThat(result.err()).endsWith("holdfast: the group 'plain' has no members\n");
      cli(URL, "partitions", "").expect(64);
    }
  }
}
