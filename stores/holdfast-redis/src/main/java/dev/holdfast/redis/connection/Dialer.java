package dev.holdfast.redis.connection;

import dev.holdfast.Credentials;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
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
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * Starts every connection: fetches the current credentials, resolves the host, and tries its
 * addresses until a server accepts or refuses. Thread-safe; never blocks.
 */
final class Dialer {

  /** Sentinels have their own users and no databases. */
  enum Role {
    DATA,
    SENTINEL
  }

  private static final Duration STAGGER_MAX = Duration.ofSeconds(1);

  private final RedisOptions options;
  private final StoreContext context;
  private final RedisErrors errors;
  private final Driver driver;
  private final HostLookup lookup;
  private final Map<Endpoint, InetSocketAddress> lastWorking = new ConcurrentHashMap<>();
  private final CompletableFuture<Void> warm = new CompletableFuture<>();
  private volatile boolean closed;

  private record Reached<T>(InetSocketAddress address, T value) {}

  Dialer(
      RedisOptions options,
      StoreContext context,
      RedisErrors errors,
      Driver driver,
      ClientResources resources) {
    this.options = options;
    this.context = context;
    this.errors = errors;
    this.driver = driver;
    this.lookup = new HostLookup(resources, context.scheduler());
  }

  /**
   * Connects to a server.
   *
   * @param budget bounds the lookup, and the time until the last address is tried
   * @param connect tries one address, within a bounded time
   * @param discard closes a connection that another address was quicker to provide
   */
  <T> CompletionStage<T> dial(
      Endpoint server,
      Role role,
      Duration budget,
      Function<ResolvedUri, CompletionStage<T>> connect,
      Consumer<T> discard) {
    return credentials(role)
        .thenCompose(
            login ->
                tryAddresses(
                    server, budget, address -> connect.apply(uri(address, role, login)), discard))
        .whenComplete((value, failure) -> warm.complete(null));
  }

  private <T> CompletionStage<T> tryAddresses(
      Endpoint server,
      Duration budget,
      Function<InetSocketAddress, CompletionStage<T>> connect,
      Consumer<T> discard) {
    checkOpen();
    Function<InetSocketAddress, CompletionStage<Reached<T>>> attempt =
        address -> {
          checkOpen();
          CompletionStage<T> connecting = LoginEcho.removeFrom(connect.apply(address));
          warm.complete(null);
          return connecting.thenApply(value -> new Reached<>(address, value));
        };
    return lookup
        .addresses(server, budget)
        .thenCompose(
            addresses ->
                new StaggeredRace<>(
                        lastWorkingFirst(server, addresses),
                        attempt,
                        late -> discard.accept(late.value()),
                        failure -> errors.of(failure, "") instanceof StoreRefusedException,
                        context.scheduler(),
                        Collections.min(List.of(STAGGER_MAX, budget.dividedBy(addresses.size()))))
                    .begin())
        .whenComplete(
            (reached, failure) ->
                lastWorking.compute(
                    server, (key, before) -> failure == null ? reached.address() : null))
        .thenApply(Reached::value);
  }

  private List<InetSocketAddress> lastWorkingFirst(
      Endpoint server, List<InetSocketAddress> addresses) {
    InetSocketAddress preferred = lastWorking.get(server);
    return addresses.stream()
        .sorted(Comparator.comparing(address -> !address.equals(preferred)))
        .toList();
  }

  /** The same address of a data server, with the credentials that are valid now. */
  CompletionStage<ResolvedUri> refresh(ResolvedUri before) {
    return credentials(Role.DATA).thenApply(login -> uri(before.address(), Role.DATA, login));
  }

  private ResolvedUri uri(InetSocketAddress address, Role role, Optional<Credentials> login) {
    return driver.uri(address, login, role == Role.DATA ? options.database() : 0);
  }

  private CompletionStage<Optional<Credentials>> credentials(Role role) {
    if (role == Role.SENTINEL) {
      return fixed(options.sentinelUser(), options.sentinelPassword());
    }
    if (context.credentials().isEmpty()) {
      return fixed(options.user(), options.password());
    }
    return context
        .credentials()
        .get()
        .fetch()
        .thenApply(
            supplied ->
                Optional.of(
                    supplied.username().isEmpty()
                        ? new Credentials(options.user(), supplied.password())
                        : supplied));
  }

  private static CompletionStage<Optional<Credentials>> fixed(
      String user, Optional<String> password) {
    return CompletableFuture.completedFuture(password.map(word -> new Credentials(user, word)));
  }

  /**
   * Completes when the first dial has reached the driver or failed. Until then, time goes into
   * loading classes, the supplier's included, and must not count against the server.
   */
  CompletionStage<Void> warm() {
    return warm;
  }

  private void checkOpen() {
    if (closed) {
      throw new LinkDownException("the client is closed");
    }
  }

  void close() {
    closed = true;
    lookup.close();
  }
}
