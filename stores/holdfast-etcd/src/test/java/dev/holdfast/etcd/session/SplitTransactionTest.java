package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.etcd.wire.Op;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.ReleaseAnswer;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.testing.server.EtcdServer;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Operations that exceed the server's limit for one transaction, and so are not atomic. */
class SplitTransactionTest extends InterceptedSession {

  private static final int LIMIT = 8;

  @Override
  EtcdServer newServer() {
    return EtcdServer.startWith("--max-txn-ops=" + LIMIT);
  }

  @BeforeEach
  void learnTheLimit() {
    await(
        cluster
            .rpcClient()
            .readEach(
                Collections.nCopies(LIMIT + 1, Op.get("hf/unused")), session.entries().deadline()));
    // Otherwise waiters would react to each step.
    network.dropWatchEvents();
  }

  @Test
  void multiLock_isRefusedOnlyOnceItsFirstPartIsReleased() {
    acquire();
    List<Request> batch = new ArrayList<>();
    for (int i = 1; i < LIMIT; i++) {
      ResourceId free = new ResourceId(ResourceKind.LOCK, "part" + i);
      batch.add(new Request(newId(), free, false, false, Optional.empty(), "", ""));
    }
    batch.add(newRequest());
    var _ =
        network
            .holdNext(call -> call.isWrite() && !call.isPut())
            .thenAccept(deletion -> deletion.fail(Status.UNAVAILABLE));

    assertThatThrownBy(() -> await(session.requestTogether(batch, true)))
        .isInstanceOf(StoreUnavailableException.class);
    assertThat(await(session.requestTogether(batch, true)))
        .containsOnly(new RequestAnswer.Refused());

    assertThat(server.raw().keys("hf/lock/part")).isEmpty();
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void reductionInTwoSteps_losesNeitherAGrantNorAnotherChange(boolean changeInBetween) {
    await(changePermits(Action.SET, LIMIT));
    List<Request> holders = send(LIMIT, 1);
    Request promoted = send(1, 2).get(0);
    CompletableFuture<Call> first = network.holdNext(Call::isWrite);
    var reduction = changePermits(Action.ADD, 1 - LIMIT);
    await(first);
    holders.forEach(this::release);
    assertThat(await(session.request(promoted))).isInstanceOf(RequestAnswer.Granted.class);

    Call second = advance(await(first));
    if (changeInBetween) {
      await(changePermits(Action.ADD, -1));
    }
    second.forward();
    await(reduction);

    assertThat(release(promoted)).isEqualTo(ReleaseAnswer.Outcome.RELEASED);
    assertThat(await(changePermits(Action.ADD, 1)).permits()).isEqualTo(changeInBetween ? 1 : 2);
  }

  @Test
  void deletionWithWaitersLeftToRemove_grantsNone() {
    await(changePermits(Action.SET, 1));
    Request last = send(1 + LIMIT, 1).get(LIMIT);
    CompletableFuture<Call> first = network.holdNext(Call::isWrite);
    var deletion = changePermits(Action.DELETE, 0);
    Call removal = advance(await(first));

    assertThat(await(session.request(last))).isEqualTo(new RequestAnswer.NotSet());

    removal.forward();
    await(deletion);
  }

  private List<Request> send(int count, int units) {
    List<Request> requests =
        Stream.generate(() ->
                new Request(newId(), semaphore(), units, true, true, Optional.empty(), "", ""))
            .limit(count)
            .toList();
    requests.forEach(request -> await(session.request(request)));
    return requests;
  }

  private ReleaseAnswer.Outcome release(Request request) {
    return await(session.release(request.resource(), request.id())).outcome();
  }
}
