package dev.holdfast.redis.redlock;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.redlock.QuorumVotes.Verdict;
import org.junit.jupiter.api.Test;

class QuorumVotesTest {

  private static QuorumVotes sentToAll(int nodes) {
    QuorumVotes votes = new QuorumVotes(nodes);
    for (int node = 0; node < nodes; node++) {
      votes.onSent(node, true);
    }
    return votes;
  }

  @Test
  void quorumWithTheSameSequence_wins() {
    QuorumVotes votes = sentToAll(5);
    votes.onGranted(0, 7);
    votes.onGranted(1, 7);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onGranted(2, 7);
    assertThat(votes.verdict()).isEqualTo(Verdict.WON);
    assertThat(votes.sequence()).isEqualTo(7);
  }

  @Test
  void lowerSequences_areRaisedToTheHighest() {
    QuorumVotes votes = sentToAll(3);
    votes.onGranted(0, 5);
    votes.onGranted(1, 3);
    assertThat(votes.verdict()).isEqualTo(Verdict.RAISE);
    assertThat(votes.startRaise()).containsExactly(1);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onRaised(1, 5);
    assertThat(votes.verdict()).isEqualTo(Verdict.WON);
    assertThat(votes.sequence()).isEqualTo(5);
  }

  /**
   * A sequence is a node's fencing counter value, and a raise sets a lower counter to the highest
   * one granted. If the target stayed at 5, the late node would count towards a sequence lower than
   * the 6 that it granted.
   */
  @Test
  void higherSequenceDuringARaise_becomesTheNewTarget() {
    QuorumVotes votes = sentToAll(3);
    votes.onGranted(1, 5);
    votes.onGranted(2, 1);
    assertThat(votes.startRaise()).containsExactly(2);
    votes.onGranted(0, 6);
    assertThat(votes.verdict()).isEqualTo(Verdict.RAISE);
    assertThat(votes.startRaise()).containsExactly(1, 2);
    votes.onRaised(2, 5);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onRaised(2, 6);
    assertThat(votes.verdict()).isEqualTo(Verdict.WON);
    assertThat(votes.sequence()).isEqualTo(6);
  }

  @Test
  void nodeThatFailsToRaiseItsCounter_isNotCounted() {
    QuorumVotes votes = sentToAll(3);
    votes.onGranted(0, 5);
    votes.onGranted(1, 3);
    votes.startRaise();
    votes.onFailed(1);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onHeldByOther(2);
    assertThat(votes.verdict()).isEqualTo(Verdict.LOST);
  }

  @Test
  void nonVotingNode_increasesTheSequence_butDoesNotCountTowardsQuorum() {
    QuorumVotes votes = new QuorumVotes(3);
    votes.onSent(0, false);
    votes.onSent(1, true);
    votes.onSent(2, true);
    votes.onGranted(0, 9);
    votes.onGranted(1, 4);
    votes.onGranted(2, 4);
    assertThat(votes.verdict()).isEqualTo(Verdict.RAISE);
    assertThat(votes.startRaise()).containsExactly(1, 2);
    votes.onRaised(1, 9);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onRaised(2, 9);
    assertThat(votes.verdict()).isEqualTo(Verdict.WON);
    assertThat(votes.sequence()).isEqualTo(9);
  }

  @Test
  void quorumImpossible_losesWithoutWaitingForTheRest() {
    QuorumVotes votes = sentToAll(5);
    votes.onHeldByOther(0);
    votes.onHeldByOther(1);
    assertThat(votes.verdict()).isEqualTo(Verdict.UNDECIDED);
    votes.onFailed(2);
    assertThat(votes.verdict()).isEqualTo(Verdict.LOST);
    assertThat(votes.mayHaveKey(0)).isFalse();
    assertThat(votes.mayHaveKey(2)).isTrue();
    assertThat(votes.mayHaveKey(3)).isTrue();
  }

  @Test
  void uncontactedNode_cannotHaveTheKey() {
    QuorumVotes votes = new QuorumVotes(3);
    votes.onSent(0, true);
    votes.onGranted(0, 1);
    assertThat(votes.verdict()).isEqualTo(Verdict.LOST);
    assertThat(votes.mayHaveKey(1)).isFalse();
  }
}
