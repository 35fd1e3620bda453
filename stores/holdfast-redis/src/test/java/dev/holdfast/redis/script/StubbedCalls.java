package dev.holdfast.redis.script;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.layout.LockKeys;
import dev.holdfast.redis.layout.ShardKeys;
import dev.holdfast.redis.script.HashScripts.Expiry;
import dev.holdfast.redis.script.PlainLockScripts.LeaseTarget;
import dev.holdfast.redis.script.PlainLockScripts.MinimumHold;
import dev.holdfast.spi.LatchRequest;
import dev.holdfast.spi.PermitsChange;
import dev.holdfast.spi.Request;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.support.ReclaimingListener.HeldGrant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;

/**
 * Tests reply parsing without Redis: invokes the Java method that wraps a Lua script, with a {@link
 * ScriptRunner} that returns a fixed reply.
 */
record StubbedCalls(Script expected, String reply) implements ScriptRunner {

  private static final ShardKeys SHARD = new ShardKeys("hf", 0);
  private static final SessionIdentity CALLER = new SessionIdentity("s", "1");
  private static final RequestId ID = new RequestId("r");
  private static final ResourceId LOCK = new ResourceId(ResourceKind.LOCK, "n");
  private static final ResourceId LATCH = new ResourceId(ResourceKind.LATCH, "n");
  private static final LockKeys KEYS = SHARD.lock(LOCK);
  private static final Request REQUEST =
      new Request(ID, LOCK, true, false, Optional.empty(), "", "");
  private static final PermitsChange CHANGE =
      new PermitsChange(
          ID, new ResourceId(ResourceKind.SEMAPHORE, "n"), PermitsChange.Action.SET, 1);
  private static final LeaseTarget TARGET = new LeaseTarget("k", "c", "s", "v", 1);

  /** Returns the parsed reply, or throws the parser's exception. */
  static Object parse(Script script, String reply) {
    try {
      return new StubbedCalls(script, reply).call().toCompletableFuture().join();
    } catch (CompletionException failure) {
      throw (RuntimeException) failure.getCause();
    }
  }

  private CompletionStage<?> call() {
    return switch (expected.file().replaceAll("-\\d+\\.lua", "")) {
      case "request-lock" -> LockScripts.request(this, KEYS, CALLER, REQUEST, 0);
      case "request-locks" -> LockScripts.requestMany(this, SHARD, CALLER, List.of(REQUEST), true);
      case "release-lock" -> LockScripts.release(this, KEYS, CALLER, ID);
      case "shrink-lock" -> LockScripts.shrink(this, KEYS, CALLER, ID, 1);
      case "settle-lock" -> LockScripts.startLeaseTime(this, KEYS, CALLER, ID, 1);
      case "extend-lock" -> LockScripts.extendLeaseTime(this, KEYS, CALLER, ID, 1);
      case "hold-lock" -> LockScripts.holdAtLeast(this, KEYS, CALLER, ID, 1);
      case "rebase-lock" -> LockScripts.move(this, KEYS, CALLER, ID, List.of());
      case "change-permits" -> LockScripts.changePermits(this, KEYS, CALLER, CHANGE, 0);
      case "open-session" -> SessionScripts.open(this, SHARD, CALLER, 0, 1, "", Optional.empty());
      case "await-grace" -> SessionScripts.awaitGrace(this, SHARD, List.of(), List.of());
      case "reclaim-lock" ->
          LockScripts.reclaim(this, KEYS, CALLER, new HeldGrant(REQUEST, 1, 1), "");
      case "extend-session" -> SessionScripts.renew(this, SHARD, CALLER, List.of());
      case "close-session" -> SessionScripts.close(this, SHARD, CALLER, "");
      case "acknowledge-revocation" ->
          SessionScripts.acknowledgeRevocation(this, SHARD, CALLER, ID);
      case "publish-activity" -> SessionScripts.publishActivity(this, SHARD, CALLER, "");
      case "mark-write" -> SessionScripts.writeReplicationMarker(this, "k");
      case "await-latch" -> latch(new LatchRequest.Await(ID, LATCH));
      case "set-latch" -> latch(new LatchRequest.SetCount(ID, LATCH, 0, 1));
      case "count-latch-down" -> latch(new LatchRequest.CountDown(ID, LATCH, 1));
      case "delete-latch" -> latch(new LatchRequest.Delete(ID, LATCH, 1));
      case "inspect-latch" -> latch(new LatchRequest.Look(ID, LATCH));
      case "leave-latch" -> LatchScripts.removeWaiter(this, SHARD.latch(LATCH), CALLER, ID);
      case "read-latch" -> LatchScripts.readCount(this, SHARD.latch(LATCH));
      case "read-permits" -> AdminScripts.readPermits(this, KEYS);
      case "end-hold" -> AdminScripts.endMinimumHold(this, KEYS, 1);
      case "revoke-lease" -> AdminScripts.revoke(this, SHARD, "s", "");
      case "raise-sequence" -> AdminScripts.raiseSequence(this, SHARD, 1);
      case "sweep-lock" -> SweepScripts.sweep(this, SHARD, LOCK);
      case "sweep-latch" -> SweepScripts.sweep(this, SHARD, LATCH);
      case "acquire-hash" -> HashScripts.acquire(this, "k", "f", 1, 1);
      case "expire-hash" -> HashScripts.expire(this, "k", "f", 1, Expiry.DELETE, "", false);
      case "inspect-hash" -> HashScripts.inspect(this, "k");
      case "take-plain" -> PlainLockScripts.acquire(this, "k", "c", "v", 1);
      case "raise-plain" -> PlainLockScripts.raiseCounter(this, "k", "c", "v", 1);
      case "extend-plain" -> PlainLockScripts.extend(this, "k", "c", "v", 1, 1, false);
      case "free-plain" -> PlainLockScripts.release(this, "k", "v");
      case "hold-plain" ->
          PlainLockScripts.extendWithMinimumHold(this, TARGET, MinimumHold.REVOKED, 1, false);
      case "look-plain" -> PlainLockScripts.inspect(this, "k", "c", "s");
      default -> throw new AssertionError("Add the call of " + expected);
    };
  }

  private CompletionStage<?> latch(LatchRequest request) {
    return LatchScripts.execute(this, SHARD.latch(LATCH), CALLER, request);
  }

  @Override
  public CompletionStage<String> run(Script script, String[] keys, String... arguments) {
    assertThat(script).isSameAs(expected);
    return CompletableFuture.completedFuture(reply);
  }

  @Override
  public CompletionStage<List<String>> runForList(
      Script script, String[] keys, String... arguments) {
    throw new AssertionError(script + " must reply with a string");
  }
}
