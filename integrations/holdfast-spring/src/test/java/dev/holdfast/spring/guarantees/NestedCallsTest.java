package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockLostException;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.ReentrantWaitException;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** A call reenters only what its own thread holds, and acquires everything else. */
class NestedCallsTest extends LockFixture {
  static class Service {
    @Locked(
        names = {"a", "#{#more}"},
        mode = Locked.Mode.WRITE,
        waitFor = "0")
    public void write(List<String> more, Runnable work) {
      work.run();
    }

    @Locked(names = "#{#names}")
    public void all(List<String> names) {
      mustNotRun();
    }

    @Locked(name = "a", client = "second", waitFor = "0")
    public void onSecondClient(Runnable work) {
      work.run();
    }
  }

  @BeforeAll
  void startApplication() {
    context.registerBean("first", LockClient.class, () -> client, it -> it.setPrimary(true));
    context.registerBean("second", LockClient.class, () -> LockClient.connect(store));
    start(client, Service.class);
  }

  private static void assertBusy(Consumer<Runnable> call) {
    assertThatThrownBy(() -> call.accept(LockFixture::mustNotRun))
        .isInstanceOf(LockNotAcquiredException.class);
  }

  @Test
  void innerCall_leavesTheLockToTheOuterOne_howeverItEnds() {
    lock("a")
        .run(() -> {
          lock("a").run(() -> {});
          assertThatThrownBy(() -> lock("a").run(LockFixture::failWork)).hasMessage("work failed");

          assertThat(lease().isHeld()).isTrue();
          assertThat(isLocked("a")).isTrue();
        });
  }

  @Test
  void threadStartedByTheHolder_doesNotReenter() {
    FutureTask<Boolean> child = new FutureTask<>(() -> lock("a").tryRun(() -> {}));

    lock("a")
        .run(() -> {
          new Thread(child).start();
          assertThat(child).succeedsWithin(TIMEOUT).isEqualTo(false);
        });
  }

  @Test
  void callOnAnotherClient_doesNotReenter() {
    lock("a").run(() -> assertBusy(lock("a").client(other)::run));
    lock("a").run(() -> assertBusy(context.getBean(Service.class)::onSecondClient));
  }

  @Test
  void permit_doesNotStandInForTheLockOfItsName() {
    assertThat(lock("a").permits(2).call(() -> lock("a").call(() -> isLocked("a")))).isTrue();
  }

  @Test
  void overlappingCall_acquiresAndReleasesOnlyTheFurtherNames() {
    lock("a")
        .run(() -> {
          assertThat(lock("a", "b").call(() -> isLocked("b"))).isTrue();

          assertThat(isLocked("a")).isTrue();
          assertThat(isLocked("b")).isFalse();
        });
  }

  @Test
  void leaseOfAnOverlappingCall_hasEachToken_andIsLostWithAnyMember() {
    Runnable inner =
        () -> {
          Lease both = lease();
          Lease second = both.members().get(1);
          CompletableFuture<Boolean> notified = new CompletableFuture<>();
          both.onLost(() -> notified.complete(true));
          assertThat(both.fencingToken("b")).isEqualTo(second.fencingToken());

          lose(second);

          assertThat(both.isHeld()).isFalse();
          assertThat(both.remaining()).isZero();
          assertThat(both.lossReason()).isPresent();
          assertThatThrownBy(() -> both.requireRemaining(Duration.ZERO))
              .isInstanceOf(LockLostException.class);
          assertThat(notified).succeedsWithin(TIMEOUT);
        };

    assertThatThrownBy(() -> lock("a").run(() -> lock("a", "b").run(inner)))
        .isInstanceOf(LockLostException.class);
  }

  @ParameterizedTest
  @ValueSource(strings = {"a", "b", "c"})
  void writer_isExcludedByAReaderOfAnyOfItsNames(String name) {
    Service service = context.getBean(Service.class);

    lock(name)
        .client(other)
        .mode(Locked.Mode.READ)
        .run(() -> assertBusy(work -> service.write(List.of("b", "c"), work)));
  }

  @Test
  void callWithoutAnyName_isRefused() {
    assertThatThrownBy(() -> context.getBean(Service.class).all(List.of()))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> lock().run(LockFixture::mustNotRun))
        .isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  void reenteredReadLock_stillCannotBeUpgraded() {
    HoldfastTemplate.Call read = lock("a").mode(Locked.Mode.READ);

    assertThatThrownBy(() -> read.run(() -> read.run(() -> lock("a").run(LockFixture::mustNotRun))))
        .isInstanceOf(ReentrantWaitException.class);
  }
}
