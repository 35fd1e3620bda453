package dev.holdfast.engine.partition;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.codec.MemberNote.Kind;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Random;
import java.util.stream.IntStream;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The stored format: the assignment, the lock names and the notes. */
class AssignmentTest {

  /** Computed from the protocol page by a separate program. These values must never change. */
  @Test
  void assignment_isPinned() {
    assertThat(positions(List.of(1L, 2L, 3L), 8)).containsExactly(2, 0, 1, 2, 1, 1, 0, 0);
    assertThat(positions(List.of(-1L, Long.MIN_VALUE, 0x0123456789abcdefL), 16))
        .containsExactly(2, 0, 2, 1, 2, 2, 1, 0, 0, 0, 0, 1, 0, 2, 1, 1);
    assertThat(Arrays.hashCode(positions(LongStream.rangeClosed(1, 50).boxed().toList(), 1024)))
        .isEqualTo(1356405067);
  }

  @Test
  void namesAndNotes_arePinned() {
    MemberNote note = new MemberNote(Kind.MEMBER, 0xf0000000000000abL, 1_800_000_000_000L, 64);
    String fields = " id=f0000000000000ab since=1800000000000 partitions=64";

    assertThat(MemberNote.memberLock("outbox")).isEqualTo("outbox/members");
    assertThat(MemberNote.partitionLock("outbox", 7)).isEqualTo("outbox/7");
    assertThat(note.text()).isEqualTo("member" + fields);
    assertThat(note.as(Kind.LEAVING).text()).isEqualTo("leaving" + fields);
    assertThat(note.as(Kind.FAILING).text()).isEqualTo("failing" + fields);
    assertThat(note.ownerNote()).isEqualTo("member id=f0000000000000ab");
    assertThat(MemberNote.parse("member" + fields + " zone=b")).contains(note);
    assertThat(MemberNote.parse("member of staff")).isEmpty();
    assertThat(MemberNote.parse("other" + fields)).isEmpty();
  }

  @ParameterizedTest
  @CsvSource({"1, 1", "1, 1024", "3, 1", "7, 5", "7, 64", "50, 1024", "300, 1024"})
  void shares_differByAtMostOne_andTheOldestHaveTheLargerOnes(int members, int count) {
    int[] owners = positions(ids(members, new Random(count)), count);

    for (int member = 0; member < members; member++) {
      int position = member;
      assertThat(Arrays.stream(owners).filter(owner -> owner == position))
          .hasSize(count / members + (member < count % members ? 1 : 0));
    }
  }

  @ParameterizedTest
  @CsvSource({"3, 12, 6", "4, 64, 20", "50, 1024, 70"})
  void eachStepOfARollingDeploy_movesLittleMoreThanOneShare(int size, int count, int limit) {
    Random random = new Random(1);
    List<Long> members = ids(size, random);
    for (int step = 0; step < size; step++) {
      long[] before = Assignment.owners(members, count);
      members.add(random.nextLong());
      long[] joined = Assignment.owners(members, count);
      members.remove(0);

      assertThat(moves(before, joined)).isLessThanOrEqualTo(limit);
      assertThat(moves(joined, Assignment.owners(members, count))).isLessThanOrEqualTo(limit);
    }
  }

  @Test
  void memberWithoutAShare_movesNothing() {
    List<Long> members = ids(6, new Random(1));

    assertThat(Assignment.owners(members, 4))
        .isEqualTo(Assignment.owners(members.subList(0, 4), 4));
  }

  private static List<Long> ids(int count, Random random) {
    return new ArrayList<>(random.longs(count).boxed().toList());
  }

  private static int[] positions(List<Long> members, int count) {
    return Arrays.stream(Assignment.owners(members, count)).mapToInt(members::indexOf).toArray();
  }

  private static long moves(long[] before, long[] after) {
    return IntStream.range(0, before.length).filter(i -> before[i] != after[i]).count();
  }
}
