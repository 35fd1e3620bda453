package dev.holdfast.tck.simulation;

import static java.util.concurrent.CompletableFuture.completedFuture;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import dev.holdfast.store.codec.RevocationValue;
import dev.holdfast.store.ordered.LockViews;
import dev.holdfast.store.ordered.QueueEntry;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletionStage;
import java.util.function.Supplier;

/**
 * Provides the store for {@code entries://NAME}, which connects to the running {@link EntryServer}
 * (a simulated etcd or ZooKeeper) of that name.
 */
public final class EntryServerProvider implements LockStoreProvider {
  @Override
  public Set<String> schemes() {
    return Set.of("entries");
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    return new Store(Objects.requireNonNull(EntryServer.RUNNING.get(address.hosts())), context);
  }

  private record Store(EntryServer server, StoreContext context) implements LockStore {
    private <T> CompletionStage<T> call(Supplier<T> operation) {
      return server.call(context.clientName(), EntryServer.TIMEOUT.toNanos(), operation);
    }

    @Override
    public String kind() {
      return "entries";
    }

    @Override
    public String address() {
      return server.uri();
    }

    @Override
    public Duration commandTimeout() {
      // An acquire with a lease time makes two server calls, so allow one timeout for each, and a
      // third as a margin.
      return EntryServer.TIMEOUT.multipliedBy(3);
    }

    @Override
    public boolean notifiesHolders() {
      return true;
    }

    @Override
    public boolean sharesUnits() {
      return true;
    }

    @Override
    public CompletionStage<Void> connect() {
      return completedFuture(null);
    }

    @Override
    public CompletionStage<StoreSession> openSession(
        int shard, Duration ttl, SessionListener listener) {
      return call(() -> {
        var entries = new FakeEntryStore(server, context);
        var session = new FakeOrderedSession(server, entries, context, ttl, listener);
        server.sessions.put(entries.session(), session);
        session.renewInServer();
        return session;
      });
    }

    @Override
    public CompletionStage<LockView> inspect(ResourceId resource) {
      return call(() -> server.inspect(resource));
    }

    @Override
    public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
      return call(() -> LockViews.permits(server.queue(semaphore)));
    }

    @Override
    public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
      throw new UnsupportedOperationException("The simulation does not list locks");
    }

    @Override
    public CompletionStage<RevokeAnswer> revoke(
        ResourceId resource, long sequence, OptionalLong token, boolean force) {
      String revocation = new RevocationValue(resource, token, force, Party.UNKNOWN).format();
      return call(() ->
          server
              .queue(resource)
              .revocableHolder(sequence)
              .map(holder -> notifyHolder(holder, revocation))
              .orElse(new RevokeAnswer.NotHeld()));
    }

    private RevokeAnswer notifyHolder(QueueEntry holder, String revocation) {
      FakeOrderedSession session = Objects.requireNonNull(server.sessions.get(holder.session()));
      session.entries.sendToClient(
          () -> session.revocations().onWritten(holder.id(), revocation, 1));
      return new RevokeAnswer.Noted(holder.id(), false);
    }

    @Override
    public CompletionStage<Long> highestSequence() {
      return call(server::highestSequence);
    }

    @Override
    public CompletionStage<Void> raiseSequences(long floor) {
      return new FakeFloor(server, context).raise(floor);
    }

    @Override
    public CompletionStage<Void> close() {
      return completedFuture(null);
    }
  }
}
