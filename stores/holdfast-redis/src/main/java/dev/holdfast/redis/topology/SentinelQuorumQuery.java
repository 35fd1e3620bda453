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
 * Queries all sentinels for the primary.
 *
 * <p>A sentinel that is partitioned, or has not yet learned of a failover, reports the former
 * primary. All are therefore queried in parallel, and once a majority has replied, the reply with
 * the highest configuration epoch wins. Without a majority the best available reply is used,
 * because a wrong address costs only a failed connection attempt.
 */
public final class SentinelQuorumQuery {

  private final OneShotQueries queries;
  private final RedisErrors errors;
  private final List<Endpoint> sentinels;
  private final String masterName;
  private final RedisOptions options;

  /** The primary and configuration epoch that one sentinel reports. */
  private record SentinelReply(Endpoint primary, long epoch) {}

  /**
   * The replies so far.
   *
   * @param succeeded how many sentinels have replied, whether or not they know the primary
   * @param failed how many queries have failed
   * @param best the reply with the highest epoch
   * @param failure the cause of the last failed query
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
    this.sentinels = options.endpoints();
    this.options = options;
    this.masterName = options.master();
  }

  /** Completes with the primary, or exceptionally if no sentinel reports one. */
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
    boolean allFinished = replies.succeeded() + replies.failed() == sentinels.size();
    boolean majority = replies.succeeded() > sentinels.size() / 2;
    SentinelReply best = replies.best();
    if (best != null && (majority || allFinished)) {
      result.complete(best.primary());
    } else if (allFinished) {
      result.completeExceptionally(noPrimaryError(replies));
    }
  }

  private HoldfastException noPrimaryError(Replies replies) {
    Throwable failure = replies.failure();
    if (replies.succeeded() > 0 || failure == null) {
      return errors.refused(
          "no sentinel knows a master named '"
              + masterName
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
   * While a sentinel performs a failover, {@code SENTINEL MASTER} reports the new epoch with the
   * old address. Only {@code GET-MASTER-ADDR-BY-NAME} has the new address.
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
    // Convert the future first: on Lettuce's own future type, the CompletionStage methods added
    // after Java 8 return stages that never complete.
    return sentinel
        .dispatch(
            CommandType.SENTINEL,
            new ValueListOutput<>(TextCodec.INSTANCE),
            new CommandArgs<>(TextCodec.INSTANCE).add(subcommand).add(masterName))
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
