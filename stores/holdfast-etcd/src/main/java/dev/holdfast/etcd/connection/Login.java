package dev.holdfast.etcd.connection;

import dev.holdfast.Credentials;
import dev.holdfast.etcd.wire.Rpc;
import dev.holdfast.etcd.wire.Rpcs;
import dev.holdfast.spi.CredentialsSource;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.store.support.Futures;
import io.grpc.Metadata;
import io.grpc.Status;
import java.lang.System.Logger;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;

/**
 * The auth token that all calls share. Each login consults the credentials supplier, if there is
 * one. Thread-safe; the only mutable state is atomic.
 */
final class Login {

  private static final Logger LOGGER = System.getLogger(Login.class.getName());

  private static final Metadata.Key<String> TOKEN =
      Metadata.Key.of("token", Metadata.ASCII_STRING_MARSHALLER);

  private final EtcdOptions options;
  private final StoreContext context;
  private final EtcdErrors errors;

  /** The current login, completed or in progress. */
  private final AtomicReference<@Nullable Attempt> current = new AtomicReference<>();

  private final AtomicBoolean warnedSinceLogin = new AtomicBoolean();

  private record Attempt(
      CompletableFuture<Credentials> credentials, CompletableFuture<String> token) {}

  Login(EtcdOptions options, StoreContext context, EtcdErrors errors) {
    this.errors = errors;
    this.options = options;
    this.context = context;
  }

  static Metadata headers(String token) {
    Metadata headers = new Metadata();
    if (!token.isEmpty()) {
      headers.put(TOKEN, token);
    }
    return headers;
  }

  /** Whether the last login found authentication disabled. */
  boolean wasIgnored() {
    return warnedSinceLogin.get();
  }

  boolean isAnonymous() {
    return options.user().isEmpty() && context.credentials().isEmpty();
  }

  /**
   * Returns the auth token, which is empty for an anonymous client and while etcd's authentication
   * is disabled. Logs in through the given cluster member if necessary, and completes within the
   * timeout.
   */
  CompletableFuture<String> token(Member member, long timeoutNanos) {
    if (isAnonymous()) {
      return CompletableFuture.completedFuture("");
    }
    Attempt attempt = currentOrNewAttempt(member, timeoutNanos);
    return Futures.within(
        attempt.token(), context.timeouts(), timeoutNanos, () -> handleTimeout(attempt));
  }

  /**
   * Whether a failed call had no effect, and may succeed after a new login. After a missing
   * permission, that needs another user from the supplier. Completes within the timeout; never
   * fails.
   */
  CompletableFuture<Boolean> isOutdated(
      CompletableFuture<String> usedToken, Throwable failure, long timeoutNanos) {
    String token = usedToken.exceptionally(noLogin -> "").getNow("");
    if (!isAnonymous() && CallFailedException.requiresLogin(failure, token)) {
      return CompletableFuture.completedFuture(true);
    }
    if (context.credentials().isEmpty() || !CallFailedException.isPermissionDenied(failure)) {
      return CompletableFuture.completedFuture(false);
    }
    Attempt attempt = current.get();
    if (attempt == null || !token.equals(attempt.token().exceptionally(noLogin -> "").getNow(""))) {
      // Another call has already discarded the token.
      return CompletableFuture.completedFuture(true);
    }
    CompletableFuture<Boolean> otherUser =
        attempt
            .credentials()
            .thenCombine(credentials(), (used, now) -> !used.username().equals(now.username()));
    return Futures.within(otherUser, context.scheduler(), timeoutNanos, TimeoutException::new)
        .exceptionally(unknown -> false);
  }

  /** Discards a token that etcd has rejected, unless a newer one has replaced it. */
  void invalidate(String token) {
    Attempt attempt = current.get();
    if (attempt != null
        && token.equals(attempt.token().exceptionally(failure -> null).getNow(null))) {
      current.compareAndSet(attempt, null);
    }
  }

  private Attempt currentOrNewAttempt(Member member, long timeoutNanos) {
    Attempt newAttempt = new Attempt(new CompletableFuture<>(), new CompletableFuture<>());
    Attempt existing = current.compareAndExchange(null, newAttempt);
    if (existing != null) {
      return existing;
    }
    Futures.forward(this::credentials, newAttempt.credentials());
    var _ =
        newAttempt
            .credentials()
            .thenCompose(credentials ->
                member.call(authenticateRpc(credentials), new Metadata(), timeoutNanos, null))
            .whenComplete((token, failure) -> {
              if (failure == null) {
                warnedSinceLogin.set(false);
                newAttempt.token().complete(token);
              } else if (CallFailedException.isAuthenticationDisabled(failure)) {
                // Clients must have their credentials before authentication can be enabled.
                warnOfDisabledAuthentication();
                newAttempt.token().complete("");
              } else {
                current.compareAndSet(newAttempt, null);
                newAttempt.token().completeExceptionally(failure);
              }
            });
    return newAttempt;
  }

  private void warnOfDisabledAuthentication() {
    if (!warnedSinceLogin.getAndSet(true)) {
      LOGGER.log(
          Logger.Level.WARNING,
          "etcd at {0} has authentication disabled, so it does not check the password. The client"
              + " logs in once authentication is enabled.",
          options.hosts());
    }
  }

  private CallFailedException handleTimeout(Attempt attempt) {
    if (!attempt.credentials().isDone()) {
      return new CallFailedException(
          Status.UNAVAILABLE.withDescription("the credentials supplier has not returned yet"));
    }
    // Detach the slow login, so that a retry at another member starts its own. If it succeeds later
    // and no other login has started, its token is used after all.
    if (current.compareAndSet(attempt, null)) {
      var _ = attempt.token().thenRun(() -> current.compareAndSet(null, attempt));
    }
    return new CallFailedException(Status.DEADLINE_EXCEEDED);
  }

  private CompletionStage<Credentials> credentials() {
    return context
        .credentials()
        .map(CredentialsSource::fetch)
        .orElseGet(() ->
            CompletableFuture.completedFuture(
                Credentials.ofPassword(options.password().orElse(""))));
  }

  private Rpc<String> authenticateRpc(Credentials credentials) {
    String user = credentials.username().isEmpty() ? options.user() : credentials.username();
    if (user.isEmpty()) {
      throw errors.invalidRequest(
          "etcd has no default user; name one in the credentials or as etcd://USER@HOST", "");
    }
    errors.setUser(user);
    return Rpcs.authenticate(user, credentials.password());
  }
}
