package dev.holdfast.verification.bank;

import dev.holdfast.verification.bank.service.Breakpoint;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;

/**
 * The HTTP client of the bank chaos test. Sends each money transfer to a service instance exactly
 * once, and records its outcome. Thread-safe.
 */
final class BankClient {

  /** A transfer that was sent. Its outcome future never completes exceptionally. */
  record Call(long id, CompletableFuture<Outcome> outcome) {

    boolean isDone() {
      return outcome.isDone();
    }

    boolean isAcknowledged() {
      return isDone() && outcome.join().isAcknowledged();
    }

    @Override
    public String toString() {
      return isDone() ? outcome.join().toString() : "waiting";
    }
  }

  /** Longer than any fault, so that a paused instance's response is still classified. */
  private static final Duration RESPONSE_TIMEOUT = Duration.ofMinutes(3);

  private final HttpClient http =
      HttpClient.newBuilder()
          .version(HttpClient.Version.HTTP_1_1)
          .proxy(HttpClient.Builder.NO_PROXY)
          .build();
  private final AtomicLong lastId = new AtomicLong();
  private final Map<Long, Outcome> outcomes = new ConcurrentHashMap<>();

  Call transfer(ServiceInstance instance, int payer, int payee, int amount, Breakpoint breakpoint) {
    long id = lastId.incrementAndGet();
    String path =
        "/transfers?id=%s&payer=%s&payee=%s&amount=%s&breakpoint=%s"
            .formatted(id, payer, payee, amount, breakpoint);
    return new Call(
        id,
        send(instance, "POST", path)
            .handle((response, failure) -> {
              Outcome outcome = failure == null ? classify(response) : Outcome.NO_RESPONSE;
              outcomes.put(id, outcome);
              return outcome;
            }));
  }

  private static Outcome classify(HttpResponse<String> response) {
    return switch (response.statusCode()) {
      case 200 -> Outcome.ACKNOWLEDGED;
      case 500 -> new Outcome(response.body());
      default -> new Outcome("status " + response.statusCode());
    };
  }

  /** Whether the instance reports that all connections are back in its pool. */
  boolean hasIdlePool(ServiceInstance instance) {
    return send(instance, "GET", "/connections-in-use")
        .handle((response, failure) -> failure == null && response.body().equals("0"))
        .join();
  }

  private CompletableFuture<HttpResponse<String>> send(
      ServiceInstance instance, String method, String path) {
    URI uri = instance.uri(path).orElse(null);
    if (uri == null) {
      return CompletableFuture.failedFuture(new IllegalStateException(instance + " is down"));
    }
    return http.sendAsync(
        HttpRequest.newBuilder(uri)
            .method(method, HttpRequest.BodyPublishers.noBody())
            .timeout(RESPONSE_TIMEOUT)
            .build(),
        HttpResponse.BodyHandlers.ofString());
  }

  long lastId() {
    return lastId.get();
  }

  /** The outcomes so far, by transfer id. */
  Map<Long, Outcome> outcomes() {
    return Map.copyOf(outcomes);
  }
}
