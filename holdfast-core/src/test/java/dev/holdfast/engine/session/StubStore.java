package dev.holdfast.engine.session;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockView;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletionStage;

/** A store that fails on every remote call, for tests that must not make any. */
final class StubStore implements LockStore {

  @Override
  public String kind() {
    return "unused";
  }

  @Override
  public String address() {
    return "unused:";
  }

  /** Treats a failure as a shard migration if its message contains "migrating". */
  @Override
  public boolean isMoving(HoldfastException failure) {
    return String.valueOf(failure.getMessage()).contains("migrating");
  }

  @Override
  public Duration commandTimeout() {
    return Duration.ofSeconds(2);
  }

  @Override
  public boolean sharesUnits() {
    return true;
  }

  @Override
  public CompletionStage<Void> connect() {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    throw new AssertionError("unexpected call");
  }

  @Override
  public CompletionStage<Void> close() {
    throw new AssertionError("unexpected call");
  }
}
