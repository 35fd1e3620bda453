package dev.holdfast.redis.topology;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.Endpoint;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * Asks all sentinels where the primary is.
 *
 * <p>Sentinels that were cut off, or have not heard of a fail-over yet, name the former primary. So
 * all are asked at once, and among the answers of a majority the one of the highest configuration
 * epoch counts, the number that they give to each fail-over. When no majority answers, what there
 * is has to do: a wrong answer costs a vain attempt.
 */
public final class SentinelQuorumQuery {

  private final OneShotQueries queries;
  private final RedisErrors errors;
  private final List<Endpoint> sentinels;
  private final String master;
  private final RedisOptions options;

  /** What one sentinel says. */
  private record SentinelReply(Endpoint primary, long epoch) {}

  /**
   * What was said so far.
   *
   * @param succeeded how many have answered, whether they know the primary or not
   * @param failed how many will not answer
   * @param best the answer of the highest epoch
   * @param failure why the last of those failed
   */
  private record Replies(
      int succeeded, int failed, @Nullable SentinelReply best, @Nullable Throwable failure) {

    Replies plus(Optional<SentinelReply> reply) {
      SentinelReply newer =
          best == null || (reply.isPresent() && reply.get().epoch() > best.epoch())
              ? reply.orElse(null)
              : best;
      return new Replies(succeeded + 1, failed, newer, failure);
    }

    Replies plusFailure(Throwable cause) {
      return new Replies(succeeded, failed + 1, best, cause);
    }
  }

  public SentinelQuorumQuery(OneShotQueries queries, RedisErrors errors, RedisOptions options) {
    this.queries = queries;
    this.errors = errors;
    this.sentinels = options.servers();
    this.options = options;
    this.master = options.master();
  }

  /** Completes with the primary; exceptionally when no sentinel names one. */
  CompletionStage<Endpoint> findPrimary() {
    CompletableFuture<Endpoint> result = new CompletableFuture<>();
    AtomicReference<Replies> replies = new AtomicReference<>(new Replies(0, 0, null, null));
    for (Endpoint sentinel : sentinels) {
      queries
          .query(sentinel, Dialer.Role.SENTINEL, this::querySentinel)
          .whenComplete(
              (reply, failure) -> {
                Replies current =
                    replies.updateAndGet(
                        before ->
                            failure == null ? before.plus(reply) : before.plusFailure(failure));
                decide(current, result);
              });
    }
    return result;
  }

  private void decide(Replies replies, CompletableFuture<Endpoint> result) {
    boolean complete = replies.succeeded() + replies.failed() == sentinels.size();
    boolean majority = replies.succeeded() > sentinels.size() / 2;
    SentinelReply best = replies.best();
    if (best != null && (majority || complete)) {
      result.complete(best.primary());
    } else if (complete) {
      result.completeExceptionally(noPrimaryError(replies));
    }
  }

  private HoldfastException noPrimaryError(Replies replies) {
    Throwable failure = replies.failure();
    if (replies.succeeded() > 0 || failure == null) {
      return errors.refused(
          "no sentinel knows a master named '"
              + master
              + "'; check the master name in the address"
              + options.unknownMasterHint(),
          "",
          failure);
    }
    Optional<String> error = RedisErrors.serverError(failure);
    return error.isPresent() && !RedisErrors.isTemporary(error.get())
        ? errors.refused(
            "its sentinels replied "
                + error.get()
                + "; make sure that they are sentinels, and check the options sentinelUser and"
                + " sentinelPassword, which are not taken from the rest of the address"
                + options.sentinelLoginHint(),
            "",
            failure)
        : errors.translate(failure, "");
  }

  /**
   * While a sentinel carries a fail-over out, {@code SENTINEL MASTER} shows its new epoch beside
   * the old address, and only the other command the new one.
   */
  private CompletionStage<Optional<SentinelReply>> querySentinel(
      RedisAsyncCommands<String, String> sentinel) {
    CompletionStage<List<String>> address =
        sendSentinelCommand(sentinel, "GET-MASTER-ADDR-BY-NAME");
    return address.thenCombine(
        sendSentinelCommand(sentinel, "MASTER").exceptionally(failure -> List.of()),
        this::parseReply);
  }

  private CompletionStage<List<String>> sendSentinelCommand(
      RedisAsyncCommands<String, String> sentinel, String subcommand) {
    // The driver's own type of future never completes a stage of a method that came after Java 8.
    return sentinel
        .dispatch(
            CommandType.SENTINEL,
            new ValueListOutput<>(TextCodec.INSTANCE),
            new CommandArgs<>(TextCodec.INSTANCE).add(subcommand).add(master))
        .toCompletableFuture()
        .thenApply(fields -> Objects.requireNonNullElse(fields, List.of()));
  }

  private Optional<SentinelReply> parseReply(List<String> address, List<String> details) {
    if (address.size() < 2) {
      return Optional.empty();
    }
    long epoch = 0;
    for (int i = 0; i + 1 < details.size(); i += 2) {
      if (details.get(i).equals("config-epoch")) {
        epoch = Long.parseLong(details.get(i + 1));
      }
    }
    Endpoint primary = new Endpoint(address.get(0), Integer.parseInt(address.get(1)));
    return Optional.of(new SentinelReply(primary, epoch));
  }
}
