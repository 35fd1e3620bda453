package dev.holdfast.redis.driver;

import dev.holdfast.Credentials;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.redis.error.RedisErrors;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.StaggeredRace;
import io.lettuce.core.resource.ClientResources;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Collections;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeoutException;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Starts every connection: fetches the current credentials, resolves the host, and tries its
 * addresses until a server accepts or refuses. Thread-safe; never blocks.
 */
public final class Dialer {

  /** The kind of server to connect to. Sentinels have their own credentials and no databases. */
  public enum Role {
    DATA,
    SENTINEL
  }

  private static final Duration NEXT_ADDRESS_DELAY_MAX = Duration.ofSeconds(1);

  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final LettuceDriver driver;
  private final HostLookup lookup;
  private final Map<Endpoint, InetSocketAddress> lastWorkingAddresses = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> warmedUp = new CompletableFuture<>();
  private volatile boolean closed;

  private record Connected<T>(InetSocketAddress address, T value) {}

  public Dialer(
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      LettuceDriver driver,
      ClientResources resources) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.driver = driver;
    this.lookup = new HostLookup(resources, context.scheduler(), context.threads());
  }

  /**
   * Connects to a server.
   *
   * @param timeout bounds the lookup, and the time until the last address is tried
   * @param connect tries one address, within a bounded time
   * @param discard closes a connection that lost the race to another address
   */
  public <T> CompletionStage<T> dial(
      Endpoint server,
      Role role,
      Duration timeout,
      Function<ResolvedUri, CompletionStage<T>> connect,
      Consumer<T> discard) {
    return credentials(role)
        .thenCompose(login ->
            outlastSlowStart(
                server, timeout, address -> connect.apply(uri(address, role, login)), discard))
        .whenComplete((value, failure) -> warmedUp.complete(null));
  }

  /** The driver's own timeouts for a handshake also run while classes are loaded. */
  private <T> CompletionStage<T> outlastSlowStart(
      Endpoint server,
      Duration timeout,
      Function<InetSocketAddress, CompletionStage<T>> connect,
      Consumer<T> discard) {
    long startNanos = context.time().nanos();
    Duration shortest = Collections.min(List.of(timeout, options.connectTimeout()));
    return tryAddresses(server, timeout, connect, discard)
        .exceptionallyCompose(failure ->
            context.slowStart().hasUsedUp(startNanos, shortest) && !isRefusal(failure)
                ? outlastSlowStart(server, timeout, connect, discard)
                : CompletableFuture.failedFuture(failure));
  }

  private boolean isRefusal(Throwable failure) {
    return errors.translate(failure, "") instanceof StoreRefusedException;
  }

  private <T> CompletionStage<T> tryAddresses(
      Endpoint server,
      Duration timeout,
      Function<InetSocketAddress, CompletionStage<T>> connect,
      Consumer<T> discard) {
    checkOpen();
    Function<InetSocketAddress, CompletionStage<Connected<T>>> attempt =
        address -> {
          checkOpen();
          CompletionStage<T> connecting =
              PasswordRedactor.redact(NettyThreadLocals.removeAfter(() -> connect.apply(address)));
          warmedUp.complete(null);
          return connecting.thenApply(value -> new Connected<>(address, value));
        };
    return NettyThreadLocals.removeAfter(() -> lookup.addresses(server, timeout))
        .thenCompose(addresses ->
            new StaggeredRace<>(
                    lastWorkingFirst(server, addresses),
                    attempt,
                    unusedConnection -> discard.accept(unusedConnection.value()),
                    this::isRefusal,
                    context.scheduler(),
                    Collections.min(
                        List.of(NEXT_ADDRESS_DELAY_MAX, timeout.dividedBy(addresses.size()))))
                .start())
        .whenComplete((connected, failure) ->
            lastWorkingAddresses.compute(
                server, (key, previous) -> failure == null ? connected.address() : null))
        .thenApply(Connected::value);
  }

  private List<InetSocketAddress> lastWorkingFirst(
      Endpoint server, List<InetSocketAddress> addresses) {
    InetSocketAddress preferred = lastWorkingAddresses.get(server);
    return addresses.stream()
        .sorted(Comparator.comparing(address -> !address.equals(preferred)))
        .toList();
  }

  /**
   * Returns a URI for the same data server as {@code previous}, with freshly fetched credentials.
   */
  public CompletionStage<ResolvedUri> refresh(ResolvedUri previous) {
    return credentials(Role.DATA).thenApply(login -> uri(previous.address(), Role.DATA, login));
  }

  /**
   * Whether a new connection would log in as another user. Never fails: a supplier that fails or is
   * slow names no other user.
   */
  public CompletionStage<Boolean> hasOtherUser(ResolvedUri previous) {
    return Futures.within(
            refresh(previous).toCompletableFuture(),
            context.scheduler(),
            options.timeout().toNanos() / 2,
            TimeoutException::new)
        .handle((current, failure) -> failure == null && !current.user().equals(previous.user()));
  }

  private ResolvedUri uri(InetSocketAddress address, Role role, Optional<Credentials> login) {
    return driver.uri(address, login, role == Role.DATA ? options.database() : 0);
  }

  private CompletionStage<Optional<Credentials>> credentials(Role role) {
    if (role == Role.SENTINEL) {
      return staticCredentials(options.sentinelUser(), options.sentinelPassword());
    }
    if (context.credentials().isEmpty()) {
      return staticCredentials(options.user(), options.password());
    }
    return context
        .credentials()
        .get()
        .fetch()
        .thenApply(supplied ->
            Optional.of(
                supplied.username().isEmpty()
                    ? new Credentials(options.user(), supplied.password())
                    : supplied));
  }

  private static CompletionStage<Optional<Credentials>> staticCredentials(
      String user, Optional<String> password) {
    return CompletableFuture.completedFuture(password.map(secret -> new Credentials(user, secret)));
  }

  /**
   * Completes when the first connection attempt has reached the driver or failed. Time before that
   * is spent loading classes, including those of the credentials supplier, and must not count
   * towards the connect timeout.
   */
  public CompletionStage<Void> warmedUp() {
    return warmedUp;
  }

  private void checkOpen() {
    if (closed) {
      throw new ConnectionDownException("the client is closed");
    }
  }

  public void close() {
    closed = true;
    lookup.close();
  }
}
