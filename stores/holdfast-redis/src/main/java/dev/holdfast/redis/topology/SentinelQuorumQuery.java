package dev.holdfast.redis.topology;

import dev.holdfast.HoldfastException;
import dev.holdfast.redis.driver.Dialer;
import dev.holdfast.redis.driver.OneShotQueries;
import dev.holdfast.redis.driver.TextCodec;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.Endpoint;
import io.lettuce.core.api.async.RedisAsyncCommands;
import io.lettuce.core.output.StatusOutput;
import io.lettuce.core.output.ValueListOutput;
import io.lettuce.core.protocol.CommandArgs;
import io.lettuce.core.protocol.CommandType;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.stream.Stream;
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

  /**
   * Completes with the primary, or exceptionally if no sentinel reports one.
   *
   * @param observer receives each sentinel's reply, also after the result is complete
   */
  CompletionStage<Endpoint> findPrimary(BiConsumer<Endpoint, SentinelReply> observer) {
    CompletableFuture<Endpoint> result = new CompletableFuture<>();
    AtomicReference<Replies> replies = new AtomicReference<>(new Replies(0, 0, null, null));
    for (Endpoint sentinel : sentinels) {
      ask(sentinel)
          .whenComplete((reply, failure) -> {
            if (failure == null) {
              reply.ifPresent(known -> observer.accept(sentinel, known));
            }
            Replies current =
                replies.updateAndGet(
                    before -> failure == null ? before.plus(reply) : before.plusFailure(failure));
            decide(current, result);
          });
    }
    return result;
  }

  /** Queries one sentinel; the result is empty if it does not know the primary. */
  CompletionStage<Optional<SentinelReply>> ask(Endpoint sentinel) {
    return queries.query(sentinel, Dialer.Role.SENTINEL, this::querySentinel);
  }

  /**
   * What a sentinel says of a server.
   *
   * @param namesServer whether it names the server as the primary
   * @param hasQuorum whether it reaches most of its peers; empty if it does not say
   * @param replicas how many replicas it knows, including dead ones; empty if it does not say
   */
  record Vote(boolean namesServer, Optional<Boolean> hasQuorum, OptionalInt replicas) {}

  /** Asks one sentinel. It is also asked about its peers, which the address may not list. */
  CompletionStage<Vote> vote(Endpoint sentinel, Endpoint server) {
    return queries.query(
        sentinel,
        Dialer.Role.SENTINEL,
        commands ->
            checkQuorum(commands)
                .thenCombine(
                    querySentinel(commands),
                    (quorum, reply) ->
                        new Vote(
                            reply.filter(known -> known.primary().equals(server)).isPresent(),
                            quorum,
                            reply.map(SentinelReply::replicas).orElse(OptionalInt.empty()))));
  }

  private CompletionStage<Optional<Boolean>> checkQuorum(
      RedisAsyncCommands<String, String> sentinel) {
    return sentinel
        .dispatch(
            CommandType.SENTINEL, new StatusOutput<>(TextCodec.INSTANCE), arguments("CKQUORUM"))
        .toCompletableFuture()
        .handle((ok, failure) ->
            failure == null
                ? Optional.of(true)
                : RedisErrors.serverError(failure)
                    .filter(error -> error.startsWith("NOQUORUM"))
                    .map(error -> false));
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
   * old address. Only {@code GET-MASTER-ADDR-BY-NAME} has the new address. It is sent last, so that
   * the address is never older than the epoch and the flags.
   */
  private CompletionStage<Optional<SentinelReply>> querySentinel(
      RedisAsyncCommands<String, String> sentinel) {
    CompletionStage<List<String>> details =
        sendSentinelCommand(sentinel, "MASTER").exceptionally(failure -> List.of());
    return sendSentinelCommand(sentinel, "GET-MASTER-ADDR-BY-NAME")
        .thenCombine(details, this::parseReply);
  }

  private CompletionStage<List<String>> sendSentinelCommand(
      RedisAsyncCommands<String, String> sentinel, String subcommand) {
    // Convert the future first: on Lettuce's own future type, the CompletionStage methods added
    // after Java 8 return stages that never complete.
    return sentinel
        .dispatch(
            CommandType.SENTINEL, new ValueListOutput<>(TextCodec.INSTANCE), arguments(subcommand))
        .toCompletableFuture()
        .thenApply(fields -> Objects.requireNonNullElse(fields, List.of()));
  }

  private CommandArgs<String, String> arguments(String subcommand) {
    return new CommandArgs<>(TextCodec.INSTANCE).add(subcommand).add(masterName);
  }

  private static Map<String, String> toFields(List<String> pairs) {
    Map<String, String> fields = new HashMap<>();
    for (int i = 0; i + 1 < pairs.size(); i += 2) {
      fields.put(pairs.get(i), pairs.get(i + 1));
    }
    return fields;
  }

  private Optional<SentinelReply> parseReply(List<String> address, List<String> details) {
    if (address.size() < 2) {
      return Optional.empty();
    }
    Map<String, String> fields = toFields(details);
    Endpoint primary = new Endpoint(address.get(0), Integer.parseInt(address.get(1)));
    long epoch = Long.parseLong(fields.getOrDefault("config-epoch", "0"));
    OptionalInt replicas =
        Stream.ofNullable(fields.get("num-slaves")).mapToInt(Integer::parseInt).findAny();
    if (!fields.getOrDefault("flags", "").contains("failover_in_progress")) {
      return Optional.of(
          new SentinelReply(primary, epoch, null, /* idle= */ !fields.isEmpty(), replicas));
    }
    Endpoint outgoing =
        new Endpoint(
            fields.getOrDefault("ip", primary.host()),
            Integer.parseInt(fields.getOrDefault("port", address.get(1))));
    return Optional.of(new SentinelReply(primary, epoch, outgoing, /* idle= */ false, replicas));
  }
}
