package dev.holdfast.engine.latch;

import dev.holdfast.DistributedCountDownLatch;
import dev.holdfast.HoldfastException;
import dev.holdfast.engine.latch.LatchCommand.Outcome;
import dev.holdfast.engine.latch.RoundBindings.Choice;
import dev.holdfast.engine.request.StoreQueries;
import dev.holdfast.engine.session.CallbackFutures;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Failures;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.engine.time.TimerSlot;
import dev.holdfast.engine.time.Waits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.store.support.Blocking;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Implements the latch API. Updates run as {@link LatchCommand}s, and waits as {@link
 * LatchAwaiter}s. A round is one countdown from the initial count to zero, identified by a positive
 * number.
 */
public final class EngineLatch implements DistributedCountDownLatch {

  private static final Duration CONFIRMATION_TIMEOUT = Duration.ofSeconds(30);

  private final SessionServices client;
  private final EngineContext context;
  private final LatchRegistry latches;
  private final ResourceId resource;
  private final RoundBindings bindings = new RoundBindings();

  public EngineLatch(SessionServices client, LatchRegistry latches, ResourceId resource) {
    this.client = client;
    this.context = client.context();
    this.latches = latches;
    this.resource = resource;
  }

  @Override
  public String name() {
    return resource.name();
  }

  // ---- commands ----------------------------------------------------------------------------

  @Override
  public boolean trySetCount(long count) {
    if (count < 0 || count > COUNT_MAX) {
      throw new IllegalArgumentException(
          "The count of a latch must be from 0 to " + COUNT_MAX + ": " + count);
    }
    Outcome outcome = executeOrAbandon(new LatchOperation.SetCount(count));
    if (outcome.changed()) {
      bindings.onStarted(outcome.state().round());
    } else {
      bindings.onRefused(outcome.state().round());
    }
    return outcome.changed();
  }

  @Override
  public boolean delete() {
    boolean wasOpen = executeOrAbandon(new LatchOperation.Delete()).changed();
    bindings.clear();
    return wasOpen;
  }

  @Override
  public long getCount() {
    // The view of a latch reports its remaining count as the capacity.
    return StoreQueries.inspect(client, resource).capacity();
  }

  private Outcome executeOrAbandon(LatchOperation operation) {
    LatchCommand command = startCommand(operation);
    if (!awaitConfirmation(command)) {
      command.abandon();
    }
    try {
      return Blocking.join(command.outcome());
    } catch (RuntimeException failure) {
      throw forCaller(failure);
    }
  }

  @Override
  public void countDown() {
    if (!awaitConfirmation(startCommand(new LatchOperation.CountDown()))) {
      throw Failures.forCaller(
          LatchFailures.countDownUnknown(resource, client.store(), null), resource);
    }
  }

  private LatchCommand startCommand(LatchOperation operation) {
    client.checkOpen(resource);
    return latches.startCommand(resource, operation);
  }

  private boolean awaitConfirmation(LatchCommand command) {
    try {
      return Blocking.await(command.outcome(), CONFIRMATION_TIMEOUT.toNanos(), context.time());
    } catch (RuntimeException failure) {
      throw forCaller(failure);
    }
  }

  @Override
  public CompletableFuture<Void> countDownAsync() {
    return mapOnCallbackExecutor(
        startCommand(new LatchOperation.CountDown()).outcome(), outcome -> null);
  }

  // ---- awaiting ----------------------------------------------------------------------------

  @Override
  public void await() throws InterruptedException {
    var _ = await(Waits.MAX.toNanos());
  }

  @Override
  public boolean await(Duration wait) throws InterruptedException {
    return await(Waits.checkedNanos(wait));
  }

  @Override
  public boolean await(long wait, TimeUnit unit) throws InterruptedException {
    return await(Waits.nanos(wait, unit));
  }

  private boolean await(long waitNanos) throws InterruptedException {
    if (Thread.interrupted()) {
      throw new InterruptedException("Interrupted before awaiting '" + name() + "'");
    }
    Choice choice = bindings.choose();
    Wait wait = beginWait(choice.round(), waitNanos);
    try {
      boolean ended = Blocking.getLatchResult(wait.done());
      clearRoundIfEnded(ended, choice);
      return ended;
    } catch (InterruptedException interrupt) {
      wait.cancel().run();
      throw interrupt;
    } catch (ExecutionException failure) {
      throw forCaller(failure);
    }
  }

  private void clearRoundIfEnded(boolean ended, Choice choice) {
    if (ended) {
      bindings.onEnded(choice);
    }
  }

  @Override
  public CompletableFuture<Void> awaitAsync() {
    return startAsyncWait(Waits.MAX.toNanos(), ended -> null);
  }

  @Override
  public CompletableFuture<Boolean> awaitAsync(Duration wait) {
    return startAsyncWait(Waits.checkedNanos(wait), ended -> ended);
  }

  private <T extends @Nullable Object> CompletableFuture<T> startAsyncWait(
      long waitNanos, Function<Boolean, T> value) {
    Choice choice = bindings.choose();
    Wait wait = beginWait(choice.round(), waitNanos);
    CompletableFuture<T> result =
        mapOnCallbackExecutor(
            wait.done(),
            ended -> {
              clearRoundIfEnded(ended, choice);
              return value.apply(ended);
            });
    // The application may cancel the future or complete it, as orTimeout does.
    var _ = result.whenComplete((ended, failure) -> wait.cancel().run());
    return result;
  }

  private record Wait(CompletableFuture<Boolean> done, Runnable cancel) {}

  private Wait beginWait(long round, long waitNanos) {
    client.checkOpen(resource);
    if (!client.backlog().tryAdd()) {
      return new Wait(
          CompletableFuture.failedFuture(client.backlog().fullFailure(name())), () -> {});
    }
    LatchAwaiter awaiter = new LatchAwaiter(round, waitNanos >= Waits.MAX.toNanos());
    LatchWatch watch = latches.addWaiter(resource, awaiter);
    TimerSlot timer = new TimerSlot(context.waitTimer());
    var _ = awaiter.done().whenComplete((ended, failure) -> timer.close());
    // If the store has not responded by the end of the wait, the caller gets a response window:
    // first for the call to be sent, then for its response.
    Runnable onSendDeadline =
        () -> {
          watch.failIfBacklogged(awaiter);
          timer.schedule(() -> watch.failUnanswered(awaiter), client.retryPolicy().timeoutNanos());
        };
    Runnable onDeadline =
        () -> {
          if (!watch.timeOut(awaiter)) {
            timer.schedule(onSendDeadline, client.retryPolicy().sendWindowNanos());
          }
        };
    if (waitNanos == 0) {
      onDeadline.run();
    } else if (!awaiter.untimed()) {
      timer.schedule(onDeadline, waitNanos);
    }
    return new Wait(
        awaiter.done(),
        () -> {
          timer.close();
          watch.withdraw(awaiter);
        });
  }

  /**
   * Returns a future that completes on the callback executor with the mapped result of {@code
   * source}.
   */
  private <S, T extends @Nullable Object> CompletableFuture<T> mapOnCallbackExecutor(
      CompletableFuture<S> source, Function<S, T> mapper) {
    CompletableFuture<T> result = new CompletableFuture<>();
    var _ =
        source.whenCompleteAsync(
            (value, failure) -> {
              if (failure == null) {
                result.complete(mapper.apply(value));
              } else {
                result.completeExceptionally(forCaller(failure));
              }
            },
            CallbackFutures.executorFor(source, client));
    return result;
  }

  private HoldfastException forCaller(Throwable failure) {
    return Failures.forCaller(Failures.of(failure, client.store()), resource);
  }

  @Override
  public String toString() {
    return "DistributedCountDownLatch[" + name() + " in " + client.store() + "]";
  }
}
