package dev.holdfast.memory;

import dev.holdfast.LockView;
import dev.holdfast.LockView.Party;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.StoreUnavailableException;
import dev.holdfast.memory.model.ClientInfo;
import dev.holdfast.spi.ListPage;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.NamePattern;
import dev.holdfast.spi.Permits;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.RevokeAnswer;
import dev.holdfast.spi.SessionListener;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.StoreSession;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Function;

/**
 * One client's connection to a {@link MemorySpace}.
 *
 * <p>A call executes immediately on the calling thread. Its response, like every event, is
 * delivered later through the {@link Mailbox} on the scheduler's thread, in execution order.
 */
final class MemoryStore implements LockStore {

  private static final Duration COMMAND_TIMEOUT = Duration.ofSeconds(2);

  /** The result of a command that returns nothing. */
  private static final Object NO_RESULT = new Object();

  /**
   * The store's life cycle. The state is swapped atomically, and only moves forward.
   *
   * <pre>
   * New            --connect--> Connected
   * New, Connected --close-->   Closed
   * </pre>
   */
  private sealed interface State {
    record New() implements State {}

    record Connected(MemorySpace space) implements State {}

    record Closed() implements State {}
  }

  private final StoreAddress address;
  private final StoreContext context;
  private final Mailbox mailbox;
  private final AtomicReference<State> state = new AtomicReference<>(new State.New());

  /**
   * The ids of this store's open sessions. Accessed only inside commands, which run under the
   * space's mutex.
   */
  private final Set<String> sessions = new HashSet<>();

  /**
   * The highest grant sequence number that this client has seen. Later grants get higher numbers,
   * and thus higher fencing tokens.
   */
  private final AtomicLong highestSeenSequence = new AtomicLong();

  MemoryStore(StoreAddress address, StoreContext context) {
    this.address = address;
    this.context = context;
    this.mailbox = new Mailbox(context.scheduler());
  }

  @Override
  public String kind() {
    return "memory";
  }

  @Override
  public String address() {
    return address.withoutSecrets();
  }

  @Override
  public Duration commandTimeout() {
    return COMMAND_TIMEOUT;
  }

  /** Supports read locks, semaphores and latches. */
  @Override
  public boolean sharesUnits() {
    return true;
  }

  @Override
  public boolean notifiesHolders() {
    return true;
  }

  /** Can acquire several locks in one call. */
  @Override
  public boolean takesTogether() {
    return true;
  }

  @Override
  public CompletionStage<Void> connect() {
    State current = state.get();
    if (current instanceof State.New) {
      MemorySpace space = MemorySpaces.retain(address.hosts(), context.time());
      if (!state.compareAndSet(current, new State.Connected(space))) {
        MemorySpaces.release(space);
        return connect();
      }
    }
    return call("", command -> NO_RESULT).thenAccept(ignored -> {});
  }

  @Override
  public CompletionStage<StoreSession> openSession(
      int shard, Duration ttl, SessionListener listener) {
    return call("", command -> open(command, ttl, listener));
  }

  private StoreSession open(CommandContext command, Duration ttl, SessionListener listener) {
    String id = command.space().nextSessionId();
    ClientInfo clientInfo = new ClientInfo(context.clientName(), context.host(), context.pid());
    command.model().open(command.now(), id, ttl, clientInfo);
    MemorySession session = new MemorySession(this, id, ttl, listener);
    command.space().register(id, session);
    sessions.add(id);
    return session;
  }

  @Override
  public CompletionStage<LockView> inspect(ResourceId resource) {
    return call(resource.name(), command -> command.model().inspect(command.now(), resource));
  }

  @Override
  public CompletionStage<QueueHead> inspectHead(ResourceId resource) {
    return call(resource.name(), command -> command.model().inspectHead(command.now(), resource));
  }

  @Override
  public CompletionStage<Optional<Permits>> permits(ResourceId semaphore) {
    return call(semaphore.name(), command -> command.model().permits(command.now(), semaphore));
  }

  @Override
  public CompletionStage<ListPage> list(NamePattern pattern, String cursor) {
    return call("", command -> command.model().list(command.now(), pattern, cursor));
  }

  @Override
  public CompletionStage<List<String>> readActivity(int limit) {
    return call("", command -> command.model().readActivity(command.now(), limit));
  }

  @Override
  public CompletionStage<RevokeAnswer> revoke(
      ResourceId resource, long sequence, OptionalLong token, boolean force) {
    Party revoker = new Party(context.clientName(), context.host(), context.pid(), "", "");
    return call(
        resource.name(),
        command ->
            command.model().revoke(command.now(), resource, sequence, token, force, revoker));
  }

  @Override
  public CompletionStage<Long> highestSequence() {
    return call("", command -> command.model().highestSequence(command.now()));
  }

  @Override
  public CompletionStage<Void> raiseSequences(long floor) {
    return call(
            "",
            command -> {
              command.model().raiseSequences(floor);
              return NO_RESULT;
            })
        .thenAccept(ignored -> {});
  }

  @Override
  public CompletionStage<Void> close() {
    State before = state.getAndSet(new State.Closed());
    if (before instanceof State.Connected connected) {
      MemorySpace space = connected.space();
      space.execute(command -> {
        sessions.forEach(space::unregister);
        sessions.clear();
        return NO_RESULT;
      });
      MemorySpaces.release(space);
      // Posted last, so all outstanding responses have been delivered when this completes.
      CompletableFuture<Void> closed = new CompletableFuture<>();
      mailbox.post(() -> closed.complete(null));
      return closed;
    }
    return CompletableFuture.completedFuture(null);
  }

  /**
   * Executes a call and posts its response within one command, so that the response stays in order
   * with events. The stage completes on the scheduler's thread, or fails immediately if the store
   * is not connected.
   */
  <T> CompletionStage<T> call(String lockName, Function<CommandContext, T> call) {
    if (!(state.get() instanceof State.Connected connected)) {
      return CompletableFuture.failedFuture(notConnected(lockName));
    }
    CompletableFuture<T> response = new CompletableFuture<>();
    connected
        .space()
        .execute(command -> {
          if (!(state.get() instanceof State.Connected)) {
            mailbox.post(() -> response.completeExceptionally(notConnected(lockName)));
            return NO_RESULT;
          }
          try {
            T result = call.apply(command);
            mailbox.post(() -> response.complete(result));
          } catch (IllegalStateException refused) {
            StoreRefusedException refusal =
                new StoreRefusedException(
                    "The in-process store refused: " + refused.getMessage(),
                    lockName,
                    address(),
                    refused);
            mailbox.post(() -> response.completeExceptionally(refusal));
          }
          return NO_RESULT;
        });
    return response;
  }

  private StoreUnavailableException notConnected(String lockName) {
    boolean closed = state.get() instanceof State.Closed;
    return new StoreUnavailableException(
        "The in-process store " + address() + (closed ? " was closed" : " is not connected yet"),
        lockName,
        address(),
        null);
  }

  /** Posts a message to this client. Called inside a command. */
  void post(Runnable message) {
    mailbox.post(message);
  }

  /** Stops tracking an ended session and delivering its events. Called inside a command. */
  void onSessionEnded(CommandContext command, String session) {
    sessions.remove(session);
    command.space().unregister(session);
  }

  void observeSequence(long sequence) {
    highestSeenSequence.accumulateAndGet(sequence, Math::max);
  }

  long highestSeenSequence() {
    return highestSeenSequence.get();
  }
}
