package dev.holdfast.etcd.session;

import static dev.holdfast.tck.fixture.TestSession.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.StoreUnavailableException;
import dev.holdfast.engine.time.SystemTime;
import dev.holdfast.engine.time.TimerThread;
import dev.holdfast.etcd.connection.CallInterceptor;
import dev.holdfast.etcd.connection.CallInterceptor.Call;
import dev.holdfast.etcd.connection.Cluster;
import dev.holdfast.etcd.connection.EtcdErrors;
import dev.holdfast.etcd.connection.EtcdOptions;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.PermitsAnswer;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.PermitsChange.Action;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestAnswer;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.ordered.PendingReleases;
import dev.holdfast.tck.fixture.SessionLog;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawEtcd.StoredKey;
import io.grpc.Status;
import java.io.IOException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;

/** Gives each test a session behind a {@link CallInterceptor}, and a lock of its own. */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class InterceptedSession {

  static final Duration TTL = Duration.ofMinutes(5);

  EtcdServer server;
  CallInterceptor network;
  Cluster cluster;
  EtcdSession session;
  SessionLog log;
  ResourceId lock;
  private TimerThread timer;

  @BeforeAll
  final void startServer() {
    server = newServer();
  }

  EtcdServer newServer() {
    return EtcdServer.start();
  }

  @AfterAll
  final void stopServer() {
    server.close();
  }

  @BeforeEach
  final void openSession() throws IOException {
    network = new CallInterceptor(server);
    timer = new TimerThread("holdfast-test-timer");
    log = new SessionLog();
    lock = new ResourceId(ResourceKind.LOCK, newId().value());
    EtcdOptions options =
        EtcdOptions.of(StoreAddress.parse(network.uri() + "?timeout=30s&connectTimeout=1m"));
    cluster =
        new Cluster(
            options,
            new EtcdErrors(options),
            new StoreContext("test", "host", 1, new SystemTime(), timer));
    session = (EtcdSession) await(new SessionOpener(cluster, new PendingReleases()).open(TTL, log));
  }

  @AfterEach
  final void closeSession() {
    await(cluster.close());
    timer.close();
    network.close();
  }

  static RequestId newId() {
    return new RequestId(UUID.randomUUID().toString());
  }

  final Request newRequest() {
    return new Request(newId(), lock, false, false, Optional.empty(), "", "");
  }

  final RequestId acquire() {
    Request request = newRequest();
    assertThat(await(session.request(request))).isInstanceOf(RequestAnswer.Granted.class);
    return request.id();
  }

  final List<StoredKey> entries() {
    return server.raw().keys(cluster.keys().rangeOf(lock).first());
  }

  /** Fails the operation's first write, which etcd has not seen, and returns that write. */
  final Call failWrite(Supplier<CompletionStage<?>> operation) {
    return failWrite(Status.UNAVAILABLE, operation);
  }

  final Call failWrite(Status status, Supplier<CompletionStage<?>> operation) {
    CompletableFuture<Call> write = network.holdNext(Call::isWrite);
    CompletionStage<?> result = operation.get();
    Call held = await(write);
    // After a timeout on a silent connection, the client would replace it and fail later calls.
    await(cluster.rpcClient().callWithTimeout(Rpcs.status(), TTL));
    held.fail(status);
    assertThatThrownBy(() -> await(result)).isInstanceOf(StoreUnavailableException.class);
    return held;
  }

  /** Answers as an etcd does that has reached its quota. */
  final void refusePuts() {
    refusePuts(Call::forward);
  }

  void refusePuts(Consumer<Call> otherCalls) {
    network.handleWith(call -> {
      if (call.isPut()) {
        call.fail(
            Status.RESOURCE_EXHAUSTED.withDescription("etcdserver: mvcc: database space exceeded"));
      } else {
        otherCalls.accept(call);
      }
    });
  }

  ResourceId semaphore() {
    return new ResourceId(ResourceKind.SEMAPHORE, lock.name());
  }

  CompletionStage<PermitsAnswer> changePermits(Action action, int count) {
    return session.changePermits(new PermitsChange(newId(), semaphore(), action, count));
  }

  /** Forwards a call, and holds the next write. */
  Call advance(Call call) {
    CompletableFuture<Call> next = network.holdNext(Call::isWrite);
    call.forward();
    return await(next);
  }
}
