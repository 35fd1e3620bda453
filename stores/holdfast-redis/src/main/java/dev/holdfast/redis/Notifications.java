package dev.holdfast.redis;

import dev.holdfast.redis.connection.Link;
import dev.holdfast.spi.Grant;
import dev.holdfast.spi.RequestAnswer;
import java.time.Duration;
import java.util.Set;
import java.util.concurrent.CompletionStage;

/**
 * Subscribes a session to its channel, and compensates while a full server refuses that: waiters
 * poll more often, and holders assume that others wait, which limits local handoff.
 *
 * <p>Has no mutable state; runs on any thread.
 */
final class Notifications {

  private static final Duration POLL = Duration.ofSeconds(1);

  private final StoreParts parts;
  private final RedisSession session;

  Notifications(StoreParts parts, RedisSession session) {
    this.parts = parts;
    this.session = session;
  }

  /** To be called before the session is opened or attached under this id. */
  CompletionStage<Void> subscribe(Link link, String id) {
    long beforeAttachNanos = parts.context.time().nanos();
    return link.subscribeOrDefer(
        parts.keys.channel(id), () -> catchUp(link, id, beforeAttachNanos));
  }

  /** Adapts an answer of the server if the session may miss messages. */
  RequestAnswer adapt(Link link, RequestAnswer answer) {
    if (!link.hasDeferredSubscriptions()) {
      return answer;
    }
    if (answer instanceof RequestAnswer.Granted granted) {
      return new RequestAnswer.Granted(
          new Grant(granted.grant().sequence(), true), granted.units());
    }
    if (answer instanceof RequestAnswer.Queued queued
        && queued.checkAgainIn().compareTo(POLL) > 0) {
      return new RequestAnswer.Queued(queued.place(), POLL);
    }
    return answer;
  }

  /**
   * Reports the gap in the messages as a reconnect, so that the engine repeats all waiting
   * requests. An attachment that is still in progress will do that itself.
   */
  private void catchUp(Link link, String id, long beforeAttachNanos) {
    long renewedNanos = session.confirmations().countsFrom(beforeAttachNanos);
    session
        .events()
        .forward(
            engine -> {
              SessionState now = session.state();
              if (now.phase() == SessionState.Phase.ATTACHED
                  && now.link() == link
                  && now.id().equals(id)) {
                engine.onDetached();
                engine.onAttached(renewedNanos, false, Set.of());
              }
            });
  }
}
