package dev.holdfast.engine.latch;

import dev.holdfast.engine.session.ClientSession;
import dev.holdfast.engine.session.EngineContext;
import dev.holdfast.engine.session.Jitter;
import dev.holdfast.engine.session.SessionServices;
import dev.holdfast.spi.LatchRequest;
import java.util.concurrent.TimeUnit;

/**
 * Makes the calls of a line to the store, and brings their answers back under its mutex. Always
 * called without it. Has no state.
 */
final class LineCalls {

  private static final long RETRY_NANOS_MIN = TimeUnit.MILLISECONDS.toNanos(20);
  private static final int RETRY_DOUBLINGS_MAX = 5;

  private final SessionServices client;
  private final LatchChannel channel;

  LineCalls(SessionServices client, LatchChannel channel) {
    this.client = client;
    this.channel = channel;
  }

  /** Each call has a number, by which the line tells its answer from those that it gave up. */
  void open(int call) {
    var unused =
        client
            .session(channel.resource())
            .whenComplete(
                (opened, failure) ->
                    channel.step(effects -> channel.onSession(call, opened, failure, effects)));
  }

  void send(ClientSession session, LatchRequest request, int call) {
    session
        .store()
        .latch(request)
        .whenComplete(
            (answer, failure) ->
                channel.step(effects -> channel.onAnswer(call, answer, failure, effects)));
  }

  void leave(ClientSession session, int call) {
    session
        .store()
        .release(channel.resource(), channel.id())
        .whenComplete(
            (answer, failure) ->
                channel.step(effects -> channel.onLeft(call, answer, failure, effects)));
  }

  /**
   * Lets the line go on after a pause that doubles with every failure in a row, less up to half.
   */
  void retryLater(int failures) {
    EngineContext context = client.context();
    long pause = RETRY_NANOS_MIN << Math.min(RETRY_DOUBLINGS_MAX, failures);
    long jittered = pause / 2 + Jitter.below(pause / 2 + 1, context.time().nanos(), channel.id());
    var unused = context.scheduler().schedule(() -> channel.step(channel::go), jittered);
  }
}
