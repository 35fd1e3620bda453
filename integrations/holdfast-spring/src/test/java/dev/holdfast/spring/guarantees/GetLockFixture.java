package dev.holdfast.spring.guarantees;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Consumer;
import org.junit.jupiter.api.BeforeAll;

/** An application for the tests of {@code HoldfastTemplate.getLock}. */
abstract class GetLockFixture extends DatabaseFixture {
  static class Service {
    @Locked(names = "#{#names}", waitFor = "0", release = Locked.Release.AFTER_METHOD)
    public void run(List<String> names, Runnable work) {
      work.run();
    }

    @Locked("a")
    public void runWithLease(Lease lease, Consumer<Lease> work) {
      work.accept(lease);
    }
  }

  HoldfastTemplate holdfast;

  @BeforeAll
  void startApplication() {
    start(setup(), Service.class);
    holdfast = context.getBean(HoldfastTemplate.class);
  }

  Setup setup() {
    return Setup.JDBC;
  }

  HoldfastLock get(String name) {
    return holdfast.getLock(name);
  }

  HoldfastLock multi(List<String> names) {
    return holdfast.getMultiLock(names.stream().map(this::get).toArray(HoldfastLock[]::new));
  }

  /** Runs work under a lock of the annotation, the template, or the transaction. */
  void call(String kind, String name, Runnable work) {
    switch (kind) {
      case "annotation" -> context.getBean(Service.class).run(List.of(name), work);
      case "template" -> lock(name).run(work);
      default -> transaction(() -> acquireForTransaction(name), work).run();
    }
  }

  private void acquireForTransaction(String name) {
    try {
      Locks.acquireForTransaction(client, name, Duration.ZERO);
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
  }

  Runnable locked(String name) {
    return () -> assertThat(isLocked(name)).as("%s is locked", name).isTrue();
  }

  Runnable free(String name) {
    return () -> assertThat(isLocked(name)).as("%s is locked", name).isFalse();
  }

  /** The token of the lock's holder in the store; empty if it is free. */
  Optional<Long> token(String name) {
    return other.lock(name).inspect().holders().stream()
        .map(LockView.Holder::fencingToken)
        .findFirst();
  }

  /** Returns once the holder knows of the loss. */
  void lose(String name) {
    try {
      other.revoke(name, token(name).orElseThrow(), RevokeMode.FORCE, Duration.ZERO);
    } catch (InterruptedException interrupted) {
      throw new AssertionError(interrupted);
    }
    awaitEnd(name);
  }

  void awaitEnd(String name) {
    until(() -> client.status().held().stream().noneMatch(it -> it.name().equals(name)));
    until(() -> !isLocked(name));
  }

  static <T> T onOtherThread(Callable<T> work) throws Exception {
    return startThread(work).get(TIMEOUT.toSeconds(), SECONDS);
  }

  static <T> Future<T> startThread(Callable<T> work) {
    var task = new FutureTask<>(work);
    new Thread(task).start();
    return task;
  }
}
