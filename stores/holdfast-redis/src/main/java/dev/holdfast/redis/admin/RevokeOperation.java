package dev.holdfast.redis.admin;

import dev.holdfast.redis.connection.ShardConnection;
import dev.holdfast.redis.layout.ClientDescriptionCodec;
import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.LockRecordParser;
import dev.holdfast.redis.layout.RevocationCodec;
import dev.holdfast.redis.script.AdminScripts;
import dev.holdfast.redis.script.AdminScripts.Row;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.StoreContext;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Revokes a grant in three steps: ends its minimum hold (the time for which the lock stays
 * unavailable even after a release), finds its holder by the grant's sequence number, and records
 * the revocation in the holder's session.
 *
 * <p>The last two steps are separate calls. If the holder releases between them, its client
 * receives a revocation for a request that has already ended, and simply acknowledges it. No other
 * request is affected.
 */
final class RevokeOperation {

  private final ShardAdmin shard;
  private final ShardConnection connection;
  private final LockKeys keys;
  private final ResourceId resource;

  RevokeOperation(ShardAdmin shard, ShardConnection connection, ResourceId resource) {
    this.shard = shard;
    this.connection = connection;
    this.resource = resource;
    this.keys = shard.keys.lock(resource);
  }

  CompletionStage<RevokeAnswer> run(long sequence, OptionalLong token, boolean force) {
    return AdminScripts.endMinimumHold(connection, keys, sequence)
        .thenCompose(minimumHoldEnded ->
            notifyHolder(sequence, token, force)
                .thenApply(answer ->
                    minimumHoldEnded && answer instanceof RevokeAnswer.NotHeld
                        ? new RevokeAnswer.HoldEnded()
                        : answer))
        .handle((answer, failure) -> {
          if (failure != null) {
            throw new CompletionException(
                shard.errors.forServer(connection.server()).translate(failure, resource.name()));
          }
          return answer;
        });
  }

  private CompletionStage<RevokeAnswer> notifyHolder(
      long sequence, OptionalLong token, boolean force) {
    return findHolder(sequence, 0)
        .thenCompose(holder ->
            holder
                .map(row -> recordRevocation(row, token, force))
                .orElseGet(() -> CompletableFuture.completedFuture(new RevokeAnswer.NotHeld())));
  }

  private CompletionStage<Optional<Row>> findHolder(long sequence, int offset) {
    return AdminScripts.inspect(connection, keys, offset)
        .thenCompose(page -> {
          Optional<Row> holder =
              page.rows().stream()
                  .filter(
                      row -> isExclusiveHolder(row) || LockRecordParser.isSharedHolder(row.text()))
                  .filter(row -> LockRecordParser.sequence(row.text()) == sequence)
                  .findFirst();
          int next = offset + InspectOperation.ROWS_PER_PAGE;
          return holder.isEmpty() && page.hasMore() && next < InspectOperation.ROWS_MAX
              ? findHolder(sequence, next)
              : CompletableFuture.completedFuture(holder);
        });
  }

  private static RevokeAnswer recorded(String request, boolean alreadyPending) {
    return new RevokeAnswer.Noted(new RequestId(request), alreadyPending);
  }

  private static boolean isExclusiveHolder(Row row) {
    return row.request().isEmpty();
  }

  private CompletionStage<RevokeAnswer> recordRevocation(
      Row row, OptionalLong token, boolean force) {
    String holderText = row.text();
    String request = isExclusiveHolder(row) ? LockRecordParser.request(holderText) : row.request();
    String session =
        isExclusiveHolder(row)
            ? LockRecordParser.session(holderText)
            : LockRecordParser.sharedHolderSession(holderText);
    StoreContext context = shard.context;
    String revoker =
        ClientDescriptionCodec.ofClient(context.pid(), context.host(), context.clientName());
    String revocation = RevocationCodec.of(request, token, force, keys.record(), revoker);
    return AdminScripts.revoke(connection, shard.keys, session, revocation)
        .thenApply(answer ->
            switch (answer) {
              case NOTED -> recorded(request, /* alreadyPending= */ false);
              case PENDING -> recorded(request, /* alreadyPending= */ true);
              case GONE -> new RevokeAnswer.NotHeld();
              case FULL ->
                  throw shard.errors.refused(
                      "the holder's client has too many unacknowledged revocations;"
                          + " retry later",
                      resource.name(),
                      null);
            });
  }
}
