package dev.holdfast.engine.activity;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockCycle;
import dev.holdfast.LockView.Party;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

class CycleSearchTest {
  private static final String A_TO_B = "hold=a tid=1 token=1024 owned=1\nwait=b tid=1 since=5\n";
  private static final String B_TO_A = "hold=b tid=1 token=2048 owned=1\nwait=a tid=1 since=6\n";

  private static Map<String, Activity> reports(int version, String... entries) {
    return Activity.parseAll(
        IntStream.range(0, entries.length)
            .mapToObj(i -> Activity.header("s" + i, version, Party.UNKNOWN) + entries[i])
            .toList());
  }

  private static List<Cycle> find(String... entries) {
    return CycleSearch.find(reports(0, entries), member -> true);
  }

  private static List<String> titles(String... entries) {
    return find(entries).stream()
        .map(cycle -> cycle.describe(reports(2, entries)).title())
        .toList();
  }

  @Test
  void cycle_isADeadlockOnlyAfterEveryClientHasReportedTwiceMore() {
    Cycle cycle = find(A_TO_B, B_TO_A).get(0);
    Map<String, Activity> oneStale = reports(9, A_TO_B, B_TO_A);
    oneStale.putAll(reports(1, A_TO_B));

    assertThat(cycle.describe(oneStale).deadlock()).isFalse();
    assertThat(titles(A_TO_B, B_TO_A)).containsExactly("deadlock of 2 locks");
  }

  @Test
  void anotherLeaseOrWaitOfTheSameThread_endsTheCycle() {
    Cycle cycle = find(A_TO_B, B_TO_A).get(0);

    assertThat(cycle.persistsIn(reports(2, A_TO_B.replace("1024", "1025"), B_TO_A))).isFalse();
    assertThat(cycle.persistsIn(reports(2, A_TO_B.replace("since=5", "since=9"), B_TO_A)))
        .isFalse();
    assertThat(cycle.persistsIn(reports(2, A_TO_B))).isFalse();
  }

  @Test
  void threadsOfOneName_areDistinct() {
    assertThat(find(A_TO_B.replace("b tid=1", "b tid=2"), B_TO_A)).isEmpty();
  }

  @Test
  void lease_makesTheCycleProbable() {
    assertThat(titles(A_TO_B.replace(" owned=1", ""), B_TO_A))
        .containsExactly("probable cycle of 2 locks");
  }

  @Test
  void reader_certainlyBlocksOnlyAWriter() {
    String reader = A_TO_B.replace("hold=a", "hold=a shared=1");

    assertThat(titles(reader, B_TO_A)).containsExactly("deadlock of 2 locks");
    assertThat(titles(reader, B_TO_A.replace("wait=a", "wait=a shared=1")))
        .containsExactly("probable cycle of 2 locks");
  }

  @Test
  void threadBehindACycle_isNotPartOfIt() {
    assertThat(titles(A_TO_B, B_TO_A, B_TO_A.replace("hold=b", "hold=c")))
        .containsExactly("deadlock of 2 locks");
  }

  @Test
  void damagedAndUnknownReports_areIgnored() {
    assertThat(Activity.parseAll(List.of("", "v=2 session=s\n" + A_TO_B))).isEmpty();
    assertThat(find("hold=%zz tid=x token=-1\nwait= sharers=99999999999999999999\nnew=1\n"))
        .isEmpty();
  }

  @Test
  void releaseCommand_quotesTheName() {
    assertThat(
            Stream.of("it's $x", "-f", "a\n")
                .map(name ->
                    new LockCycle(
                            true, List.of(new LockCycle.Link(Party.UNKNOWN, name, 7, true, "b")))
                        .releaseCommand()))
        .containsExactly(
            "holdfast release 'it'\\''s $x' --token 7",
            "holdfast release --token 7 -- -f",
            "holdfast release $'\\x61\\x0a' --token 7");
  }
}
