package dev.holdfast.tck.lock;

import dev.holdfast.HoldfastException;
import dev.holdfast.Leader;
import dev.holdfast.LeaderListener;
import dev.holdfast.tck.fixture.Waits;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the events of a leader observation. */
final class RecordingLeaderListener implements LeaderListener {

  private final List<String> seen = new CopyOnWriteArrayList<>();

  @Override
  public void onLeader(Leader leader) {
    seen.add(leader.candidate());
  }

  @Override
  public void onVacancy() {
    seen.add("nobody");
  }

  @Override
  public void onUnknown(HoldfastException failure) {
    seen.add("unknown");
  }

  int size() {
    return seen.size();
  }

  void awaitLast(String expected) {
    Waits.await(expected + " to be seen")
        .until(() -> !seen.isEmpty() && seen.get(seen.size() - 1).equals(expected));
  }
}
