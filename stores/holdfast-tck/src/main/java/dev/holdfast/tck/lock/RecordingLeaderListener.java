package dev.holdfast.tck.lock;

import dev.holdfast.HoldfastException;
import dev.holdfast.Leader;
import dev.holdfast.LeaderListener;
import dev.holdfast.tck.fixture.Waits;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;

/** Records the events of a leader observation. */
final class RecordingLeaderListener implements LeaderListener {

  private final List<String> events = new CopyOnWriteArrayList<>();

  @Override
  public void onLeader(Leader leader) {
    events.add(leader.candidate());
  }

  @Override
  public void onVacancy() {
    events.add("vacant");
  }

  @Override
  public void onUnknown(HoldfastException failure) {
    events.add("unknown");
  }

  int size() {
    return events.size();
  }

  void awaitLast(String expected) {
    Waits.await(expected + " to be seen")
        .until(() -> !events.isEmpty() && events.get(events.size() - 1).equals(expected));
  }
}
