package dev.holdfast.redis.redisson;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.redis.connection.KeyRouter;
import dev.holdfast.redis.connection.Link;
import dev.holdfast.redis.connection.RedisErrors;
import dev.holdfast.redis.connection.RedisOptions;
import dev.holdfast.redis.script.AcquireHash;
import dev.holdfast.redis.script.ExpireHash;
import dev.holdfast.redis.script.ExpireHash.Expiry;
import dev.holdfast.redis.script.InspectHash;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.RevokeAnswer;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletionStage;
import java.util.function.Function;

/** The commands on Redisson's hashes. Thread-safe; stages complete on network threads. */
public final class Hashes {

  private final KeyRouter router;
  private final RedisOptions options;
  private final RedisErrors errors;

  /** Sends nothing yet. */
  public Hashes(KeyRouter router, RedisOptions options, RedisErrors errors) {
    this.router = router;
    this.options = options;
    this.errors = errors;
  }

  /**
   * The result of an attempt to acquire a hash.
   *
   * @param link the link that answered
   * @param busyFor the other holder's remaining time; empty if the hash was acquired
   */
  record Attempt(Link link, Optional<Duration> busyFor) {}

  /** Redisson adds a hash tag unless the name contains an opening brace. */
  static String channel(String name) {
    return "redisson_lock__channel:" + (name.contains("{") ? name : "{" + name + "}");
  }

  CompletionStage<Attempt> acquire(String name, RequestId id, long sequence, long millis) {
    return call(
        name,
        link ->
            AcquireHash.call(link, name, field(id.value()), sequence, millis)
                .thenCompose(
                    answer -> {
                      if (answer instanceof AcquireHash.Answer.Busy busy) {
                        return completedFuture(new Attempt(link, Optional.of(busy.remaining())));
                      }
                      if (answer == AcquireHash.Answer.Plain.NO_LOCK) {
                        throw errors
                            .at(link)
                            .refused(
                                "layout=redisson uses the lock's name as a key, and the key '"
                                    + name
                                    + "' holds data that is not an RLock; choose another lock name",
                                name,
                                null);
                      }
                      return replicated(link, name, new Attempt(link, Optional.empty()));
                    }));
  }

  /** Sets the expiry; false if the request no longer holds the hash. */
  CompletionStage<Boolean> renew(String name, RequestId id, long sequence, Expiry expiry) {
    return call(
        name,
        link ->
            expire(link, name, field(id.value()), sequence, expiry)
                .thenCompose(
                    answer ->
                        answer.found() ? replicated(link, name, true) : completedFuture(false)));
  }

  /** Releases the hash of one native grant of a request, or of any if the sequence is 0. */
  CompletionStage<ExpireHash.Answer> release(String name, RequestId id, long sequence) {
    return call(name, link -> expire(link, name, field(id.value()), sequence, Expiry.RELEASE));
  }

  /**
   * Follows a native revocation: ends the grant's minimum hold, and its hash if the grant is over.
   */
  public CompletionStage<RevokeAnswer> revoke(String name, long sequence, RevokeAnswer answer) {
    if (sequence == 0) {
      // No grant has this sequence, but the script would take it for any.
      return completedFuture(answer);
    }
    boolean held = answer instanceof RevokeAnswer.Noted && !answer.equals(RevokeAnswer.HOLD_ENDED);
    Expiry expiry = held ? Expiry.NO_MINIMUM : Expiry.DELETE;
    return call(name, link -> expire(link, name, field(""), sequence, expiry))
        .thenApply(done -> answer);
  }

  private CompletionStage<ExpireHash.Answer> expire(
      Link link, String name, String field, long sequence, Expiry expiry) {
    return ExpireHash.call(link, name, field, sequence, expiry, channel(name), link.isSharded());
  }

  CompletionStage<Optional<InspectHash.Owner>> inspect(String name) {
    return call(name, link -> InspectHash.call(link, name));
  }

  /** Makes a call that needs all primaries. */
  <T> CompletionStage<T> onPrimaries(
      boolean refresh, Function<List<Link>, CompletionStage<T>> call) {
    return explained(router.all(refresh).thenCompose(call), errors, "");
  }

  CompletionStage<Link> link(String name) {
    return router.link(name);
  }

  String address() {
    return options.address();
  }

  RedisErrors errors() {
    return errors;
  }

  private String field(String request) {
    return "holdfast " + options.prefix() + " " + request;
  }

  private <T> CompletionStage<T> replicated(Link link, String name, T answer) {
    return options.minReplicas() == 0
        ? completedFuture(answer)
        : link.confirmKey(name).thenApply(confirmed -> answer);
  }

  private <T> CompletionStage<T> call(String name, Function<Link, CompletionStage<T>> call) {
    return explained(link(name), errors, name)
        .thenCompose(link -> explained(call.apply(link), errors.at(link), name));
  }

  private static <T> CompletionStage<T> explained(
      CompletionStage<T> call, RedisErrors errors, String name) {
    return call.exceptionally(
        failure -> {
          throw errors.of(failure, name);
        });
  }
}
