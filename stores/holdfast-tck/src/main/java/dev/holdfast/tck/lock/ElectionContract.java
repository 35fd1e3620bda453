package dev.holdfast.tck.lock;

import static dev.holdfast.tck.fixture.Waits.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.ClientClosedException;
import dev.holdfast.Leader;
import dev.holdfast.LeaderElection;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.tck.Capability;
import dev.holdfast.tck.Needs;
import dev.holdfast.tck.fault.FaultyNetwork;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import dev.holdfast.tck.fixture.TestThread;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Leader election: at most one candidate leads, and the leader is notified when it loses its term.
 * A term is a lease on the lock that has the election's name.
 */
@ExtendWith(ContractExtension.class)
final class ElectionContract {

  private static final Duration LONG_WAIT = Duration.ofSeconds(20);
  private static final Duration SHORT_WAIT = Duration.ofMillis(150);

  private final ContractFixture fixture;
  private final LockClient client;
  private final LeaderElection local;
  private final LeaderElection remote;

  ElectionContract(ContractFixture fixture) {
    this.fixture = fixture;
    this.client = fixture.client();
    this.local = client.election(fixture.name(), "local");
    this.remote = fixture.client().election(fixture.name(), "remote");
  }

  @Test
  void oneCandidateLeads_untilItResigns_andTokensIncrease() throws Exception {
    Lease first = local.campaign();
    assertThat(local.isLeader()).isTrue();
    assertThat(local.term()).contains(first);
    assertThat(first.name()).isEqualTo(fixture.name());
    assertThat(remote.tryCampaign(SHORT_WAIT)).isEmpty();
    assertThat(remote.tryCampaign(Duration.ZERO)).isEmpty();
    assertThat(remote.isLeader()).isFalse();
    local.resign();
    assertThat(local.isLeader()).isFalse();
    assertThat(first.isHeld()).isFalse();
    first.close();
    Lease second = remote.tryCampaign(LONG_WAIT).orElseThrow();
    assertThat(second.fencingToken()).isGreaterThan(first.fencingToken());
    second.close();
    assertThat(remote.isLeader()).isFalse();
    remote.resign();
  }

  @Test
  @Needs(Capability.PLACES) // PLACES: each request has its own entry in the store's queue.
  void candidates_areElectedInFifoOrder() throws Exception {
    local.campaign();
    List<LeaderElection> candidates = new ArrayList<>();
    List<CompletableFuture<Lease>> campaigns = new ArrayList<>();
    for (int i = 0; i < 3; i++) {
      LeaderElection candidate = i == 1 ? client.election(fixture.name()) : newCandidate(i);
      candidates.add(candidate);
      campaigns.add(fixture.track(candidate.campaignAsync()));
      fixture.awaitQueue(i + 1);
    }
    local.resign();
    for (int i = 0; i < 3; i++) {
      campaigns.get(i).get(5, TimeUnit.SECONDS);
      assertThat(candidates.get(i).isLeader()).isTrue();
      assertThat(campaigns.subList(i + 1, 3)).noneMatch(CompletableFuture::isDone);
      candidates.get(i).resign();
    }
  }

  private LeaderElection newCandidate(int number) {
    return fixture.client().election(fixture.name(), "candidate-" + number);
  }

  @Test
  @Needs(Capability.SESSIONS)
  void leader_isTheHolderOfTheLockWithThatName() throws Exception {
    assertThat(remote.leader()).isEmpty();
    Lease term = local.campaign();
    Leader leader = remote.leader().orElseThrow();
    assertThat(leader.candidate()).isEqualTo("local");
    assertThat(leader.fencingToken()).isEqualTo(term.fencingToken());
    // party() describes the leader: its client, thread and note.
    assertThat(leader.party().client()).isEqualTo(client.name());
    assertThat(client.lock(fixture.name()).tryLock()).isFalse();
    term.close();
    client
        .lock(fixture.name())
        .run(
            LONG_WAIT,
            lease -> assertThat(local.leader().orElseThrow().candidate()).isEqualTo(client.name()));
  }

  @Test
  void candidate_campaignsOnceAtATime_andNotWhileItLeads() throws Exception {
    Lease term = local.campaign();
    assertThatThrownBy(local::campaign).isInstanceOf(IllegalStateException.class);
    assertThatThrownBy(local::campaignAsync).isInstanceOf(IllegalStateException.class);
    CompletableFuture<Lease> waiting = fixture.track(remote.campaignAsync());
    assertThatThrownBy(() -> remote.tryCampaign(SHORT_WAIT))
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining(fixture.name());
    term.close();
    waiting.get(5, TimeUnit.SECONDS).close();
    local.campaign().close();
  }

  @Test
  void campaign_byTheThreadThatOwnsTheLock_throwsReentrantWaitException() throws Exception {
    client.lock(fixture.name()).lock();
    assertThatThrownBy(local::campaign).isInstanceOf(ReentrantWaitException.class);
    assertThatThrownBy(fixture.track(local.campaignAsync())::get)
        .hasCauseInstanceOf(ReentrantWaitException.class);
    assertThat(local.tryCampaign(Duration.ZERO)).isEmpty();
    client.lock(fixture.name()).unlock();
  }

  @Test
  void campaignAsync_cancelled_isWithdrawn() throws Exception {
    Lease term = local.campaign();
    CompletableFuture<Lease> waiting = fixture.track(remote.campaignAsync());
    fixture.awaitQueue(1);
    waiting.cancel(false);
    fixture.awaitQueue(0);
    term.close();
    assertThat(remote.isLeader()).isFalse();
    remote.campaign().close();
  }

  @Test
  void interrupt_endsACampaign() throws Exception {
    Lease term = local.campaign();
    TestThread candidate = fixture.thread();
    CompletableFuture<Lease> waiting = candidate.submit(remote::campaign);
    fixture.awaitQueue(1);
    candidate.awaitBlocked();
    candidate.interrupt();
    assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
        .hasCauseInstanceOf(InterruptedException.class);
    fixture.awaitQueue(0);
    term.close();
    remote.campaign().close();
  }

  @Test
  void close_endsTermAndCampaign_andRejectsNewCampaigns() throws Exception {
    Lease term = local.campaign();
    TestThread candidate = fixture.thread();
    CompletableFuture<Lease> waiting = candidate.submit(remote::campaign);
    fixture.awaitQueue(1);
    remote.close();
    assertThatThrownBy(() -> waiting.get(5, TimeUnit.SECONDS))
        .isInstanceOf(CancellationException.class);
    fixture.awaitQueue(0);
    local.close();
    local.close();
    assertThat(term.isHeld()).isFalse();
    assertThatThrownBy(local::campaign)
        .isInstanceOf(IllegalStateException.class)
        .hasMessageContaining("closed");
    assertThatThrownBy(() -> local.observe(leader -> {})).isInstanceOf(IllegalStateException.class);
    client.election(fixture.name()).campaign().close();
  }

  @Test
  @Needs(Capability.PLACES)
  void closedClient_failsCampaigns_withClientClosedException() throws Exception {
    Lease term = local.campaign();
    LockClient closing = fixture.client();
    TestThread candidate = fixture.thread();
    CompletableFuture<Lease> blocking =
        candidate.submit(() -> closing.election(fixture.name()).campaign());
    CompletableFuture<Lease> async =
        fixture.track(closing.election(fixture.name()).campaignAsync());
    fixture.awaitQueue(2);
    closing.close();
    for (CompletableFuture<Lease> campaign : List.of(blocking, async)) {
      assertThatThrownBy(() -> campaign.get(5, TimeUnit.SECONDS))
          .hasCauseInstanceOf(ClientClosedException.class);
    }
    assertThatThrownBy(() -> closing.election(fixture.name()).campaign())
        .isInstanceOf(ClientClosedException.class);
    term.close();
  }

  @Test
  @Needs(Capability.END_SESSION)
  void lostTerm_isReported_andTheCandidateCanCampaignAgain() throws Exception {
    FaultyNetwork network = fixture.network();
    LeaderElection candidate = fixture.client(network).election(fixture.name());
    Lease term = candidate.campaign();
    AtomicInteger notifications = new AtomicInteger();
    term.onLost(notifications::incrementAndGet);
    fixture.endSessions(network);
    await("the loss").until(() -> notifications.get() == 1);
    assertThat(candidate.isLeader()).isFalse();
    assertThat(candidate.term()).isEmpty();
    assertThatThrownBy(candidate::resign).isInstanceOf(LockLostException.class);
    Lease next = candidate.campaign();
    assertThat(next.fencingToken()).isGreaterThan(term.fencingToken());
    candidate.resign();
  }

  @Test
  void partitionedLeader_stepsDownBeforeTheNextIsElected() throws Exception {
    FaultyNetwork network = fixture.network();
    LeaderElection candidate = fixture.client(network).election(fixture.name());
    Lease term = candidate.campaign();
    network.store().disconnect();
    Lease next = local.tryCampaign(LONG_WAIT).orElseThrow();
    assertThat(candidate.isLeader()).isFalse();
    assertThat(next.fencingToken()).isGreaterThan(term.fencingToken());
    network.store().reconnect();
    assertThatThrownBy(candidate::resign).isInstanceOf(LockLostException.class);
    assertThat(local.isLeader()).isTrue();
    local.resign();
  }

  @Test
  @Needs(Capability.SESSIONS)
  void observation_reportsTheLeaderAndEachChange_untilClosed() throws Exception {
    RecordingLeaderListener listener = new RecordingLeaderListener();
    LeaderElection.Observation observation = remote.observe(Duration.ofMillis(20), listener);
    listener.awaitLast("vacant");
    local.campaign();
    listener.awaitLast("local");
    LeaderElection.Observation secondObservation = local.observe(new RecordingLeaderListener());
    local.resign();
    remote.campaign();
    listener.awaitLast("remote");
    remote.resign();
    listener.awaitLast("vacant");
    int before = listener.size();
    observation.close();
    secondObservation.close();
    local.campaign().close();
    assertThat(listener.size()).isEqualTo(before);
    assertThatThrownBy(() -> local.observe(Duration.ZERO, listener))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @Needs(Capability.SESSIONS)
  void observation_reportsAnOutage_andResumesAfterwards() throws Exception {
    FaultyNetwork network = fixture.network();
    RecordingLeaderListener listener = new RecordingLeaderListener();
    LeaderElection observer = fixture.client(network).election(fixture.name());
    observer.observe(Duration.ofMillis(20), listener);
    Lease term = local.campaign();
    listener.awaitLast("local");
    network.store().disconnect();
    listener.awaitLast("unknown");
    network.store().reconnect();
    listener.awaitLast("local");
    term.close();
    listener.awaitLast("vacant");
    observer.close();
  }

  @Test
  void negativeWaitOrInvalidName_throwsIllegalArgumentException() {
    assertThatThrownBy(() -> local.tryCampaign(Duration.ofNanos(-1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.election(fixture.name(), ""))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.election(fixture.name(), "x".repeat(257)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.election("")).isInstanceOf(IllegalArgumentException.class);
  }
}
