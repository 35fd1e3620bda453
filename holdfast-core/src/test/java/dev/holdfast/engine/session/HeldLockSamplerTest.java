package dev.holdfast.engine.session;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.junit.jupiter.api.Test;

/**
 * Tests which held locks are sampled for verification in the store when a session is renewed. A
 * {@link SessionMember} is one request of the session.
 */
class HeldLockSamplerTest {

  private final Map<RequestId, SessionMember> requests = new ConcurrentHashMap<>();
  private final HeldLockSampler sampler = new HeldLockSampler(requests.values());

  private static final class FakeRequest extends StubMember {

    private final boolean holds;
    private final Optional<Boolean> reportedHeld;

    FakeRequest(String name, boolean holds, Optional<Boolean> reportedHeld) {
      super(name);
      this.holds = holds;
      this.reportedHeld = reportedHeld;
    }

    @Override
    public boolean holdsExclusively() {
      return holds;
    }

    @Override
    public Optional<Known> trackedRequest() {
      return reportedHeld.map(held -> new Known(id(), resource(), held));
    }
  }

  private void add(FakeRequest request) {
    requests.put(request.id(), request);
  }

  private void addHolders(int from, int to) {
    for (int i = from; i < to; i++) {
      add(new FakeRequest("held-" + i, true, Optional.of(true)));
    }
  }

  private Set<String> nextSample() {
    List<Known> chosen = sampler.nextSample();
    Set<String> names = new HashSet<>();
    chosen.forEach(reportedHeld -> names.add(reportedHeld.id().value()));
    assertThat(names).hasSameSizeAs(chosen);
    return names;
  }

  @Test
  void nothingHeld_nothingIsChosen() {
    assertThat(nextSample()).isEmpty();
    add(new FakeRequest("waits", false, Optional.of(false)));
    assertThat(nextSample()).isEmpty();
  }

  @Test
  void upToHundredLocks_areAllSampledEveryTime() {
    for (int count = 1; count <= HeldLockSampler.SAMPLE_MAX; count++) {
      addHolders(count - 1, count);
      add(new FakeRequest("waits-" + count, false, Optional.of(false)));
      assertThat(nextSample()).hasSize(count);
      assertThat(nextSample()).hasSize(count);
    }
  }

  @Test
  void moreThanHundredLocks_areSampledInRotation_oncePerRound() {
    addHolders(0, 250);
    for (int round = 0; round < 3; round++) {
      Set<String> all = new HashSet<>();
      for (int size : new int[] {100, 100, 50}) {
        Set<String> sample = nextSample();
        assertThat(sample).hasSize(size).noneMatch(all::contains);
        all.addAll(sample);
      }
      assertThat(all).hasSize(250);
    }
  }

  @Test
  void lockReleasedDuringSelection_isNotChosen() {
    add(new FakeRequest("being-released", true, Optional.empty()));
    add(new FakeRequest("no-longer-held", true, Optional.of(false)));
    addHolders(0, 1);
    assertThat(nextSample()).containsExactly("held-0");
  }

  @Test
  void requestsAddedAndRemoved_doNotBreakTheRotation() {
    addHolders(0, 150);
    assertThat(nextSample()).hasSize(100);
    requests.clear();
    addHolders(200, 230);
    Set<String> laterSamples = nextSample();
    laterSamples.addAll(nextSample());
    assertThat(laterSamples).filteredOn(name -> name.startsWith("held-2")).hasSize(30);
    laterSamples.removeIf(name -> name.startsWith("held-2"));
    assertThat(laterSamples)
        .as("at most the member that the iterator had prefetched")
        .hasSizeLessThan(2);
  }
}
