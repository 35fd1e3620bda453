package dev.holdfast.spring.boot;

import dev.holdfast.ClientStatus;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.LockCycle;
import dev.holdfast.LockView;
import dev.holdfast.RevokeMode;
import dev.holdfast.RevokeOutcome;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.actuate.endpoint.Access;
import org.springframework.boot.actuate.endpoint.annotation.DeleteOperation;
import org.springframework.boot.actuate.endpoint.annotation.Endpoint;
import org.springframework.boot.actuate.endpoint.annotation.ReadOperation;

/**
 * The Actuator endpoint {@code locks}. It shows this process's leases and waiters, inspects a name
 * in the store and, with write access, revokes a lease by its token.
 */
@Endpoint(id = "locks", defaultAccess = Access.READ_ONLY)
class LocksEndpoint {

  private static final Logger LOGGER = System.getLogger(LocksEndpoint.class.getName());
  private static final int MAX_LISTED = 200;
  private static final Duration RELEASE_WAIT = Duration.ofSeconds(5);

  private final LockClient client;

  LocksEndpoint(LockClient client) {
    this.client = client;
  }

  /**
   * Returns this process's leases and waiters, or the holders and waiters of one name as the store
   * reports them.
   *
   * <p>The former has the keys {@code client}, {@code sessions}, {@code held} and {@code waiting}.
   * The latter has {@code name} and {@code kinds}, each with its {@code holders} and {@code queue}.
   * Tokens are strings, durations are in ISO 8601, and {@code since} uses the store's clock. A list
   * of leases or waiters ends after 200 entries; a key such as {@code heldTruncated} counts the
   * rest. Either may also have {@code cycles}: see {@link LockClient#cycles()}.
   *
   * @param name the name of a lock; null for all locks of this process
   * @return a map for JSON; null if the lock has no holder or waiter
   */
  @ReadOperation
  // The parameter needs both Nullable annotations, because Spring Boot 3 and 4 each recognize a
  // different one as marking it optional.
  public @Nullable Map<String, Object> locks(
      @org.springframework.lang.Nullable @Nullable String name) {
    return name == null ? clientStatus() : inspect(name);
  }

  private Map<String, Object> clientStatus() {
    ClientStatus status = client.status();
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("client", Map.of("name", client.name(), "store", client.store()));
    body.put("sessions", status.sessions().stream().map(LocksEndpoint::sessionJson).toList());
    putTruncated(body, "held", status.held(), LocksEndpoint::heldJson);
    putTruncated(
        body,
        "waiting",
        status.waiting(),
        it -> Map.of("name", it.name(), "kind", it.kind().toString(), "waiters", it.waiters()));
    // This page must stay quick during an outage, and only a process that holds and waits can be
    // in a cycle.
    if (!status.waiting().isEmpty()
        && !status.held().isEmpty()
        && !status.sessions().isEmpty()
        && status.sessions().stream().allMatch(it -> it.attached() && !it.suspect())) {
      putCycles(body, client::cycles);
    }
    return body;
  }

  private static <T> void putTruncated(
      Map<String, Object> body, String key, List<T> all, Function<T, Map<String, Object>> json) {
    body.put(key, all.stream().limit(MAX_LISTED).map(json).toList());
    if (all.size() > MAX_LISTED) {
      body.put(key + "Truncated", all.size() - MAX_LISTED);
    }
  }

  private static Map<String, Object> sessionJson(ClientStatus.Session session) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("id", session.id());
    json.put("state", session.suspect() ? "SUSPECT" : "VALID");
    json.put("attached", session.attached());
    json.put("ttl", session.ttl().toString());
    json.put("remaining", session.remaining().toString());
    return json;
  }

  private static Map<String, Object> heldJson(ClientStatus.Held held) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("name", held.name());
    json.put("kind", held.kind().toString());
    json.put("exclusive", held.exclusive());
    // A string, because JavaScript numbers cannot represent tokens exactly.
    json.put("token", Long.toString(held.fencingToken()));
    json.put("heldFor", held.since().toString());
    json.put("remaining", held.remaining().toString());
    json.put("thread", held.thread());
    json.put("note", held.note());
    return json;
  }

  private @Nullable Map<String, Object> inspect(String name) {
    List<LockView> views = client.inspect(name);
    if (views.isEmpty()) {
      return null;
    }
    Map<String, Object> body = new LinkedHashMap<>();
    body.put("name", name);
    body.put("kinds", views.stream().map(LocksEndpoint::lockStateJson).toList());
    // A thread that is between two attempts is in no queue.
    if (views.stream().anyMatch(view -> !view.holders().isEmpty())) {
      putCycles(body, () -> client.cycles(name));
    }
    return body;
  }

  private static void putCycles(Map<String, Object> body, Supplier<List<LockCycle>> search) {
    try {
      List<LockCycle> cycles = search.get();
      if (!cycles.isEmpty()) {
        body.put("cycles", cycles.stream().map(LocksEndpoint::cycleJson).toList());
      }
    } catch (HoldfastException failure) {
      body.put("cyclesError", String.valueOf(failure.getMessage()));
    }
  }

  private static Map<String, Object> cycleJson(LockCycle cycle) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("status", cycle.deadlock() ? "deadlock" : "probable");
    json.put("links", cycle.links().stream().map(LocksEndpoint::linkJson).toList());
    json.put("command", cycle.releaseCommand());
    return json;
  }

  private static Map<String, Object> linkJson(LockCycle.Link link) {
    Map<String, Object> json = identityJson(link.party());
    json.put("holds", link.holds());
    json.put("token", Long.toString(link.fencingToken()));
    json.put("threadOwned", link.threadOwned());
    json.put("waitsFor", link.waitsFor());
    return json;
  }

  private static Map<String, Object> lockStateJson(LockView view) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("kind", view.kind().toString());
    putTruncated(
        json,
        "holders",
        view.holders(),
        it -> {
          Map<String, Object> holder = identityJson(it.party());
          // Omit the acquisition time if it is unknown, which is reported as Instant.EPOCH. This
          // happens if the holder uses another library that does not record the time.
          if (!it.since().equals(Instant.EPOCH)) {
            holder.put("since", it.since().toString());
          }
          holder.put("remaining", it.remaining().toString());
          holder.put("token", Long.toString(it.fencingToken()));
          it.minimumHoldUntil()
              .ifPresent(until -> {
                holder.put("minimumHoldUntil", until.toString());
                holder.put("minimumHoldOnly", it.minimumHoldOnly());
              });
          return holder;
        });
    putTruncated(json, "queue", view.queue(), it -> identityJson(it.party()));
    return json;
  }

  private static Map<String, Object> identityJson(LockView.Party identity) {
    Map<String, Object> json = new LinkedHashMap<>();
    json.put("client", identity.client());
    json.put("host", identity.host());
    json.put("pid", identity.pid());
    json.put("thread", identity.thread());
    json.put("note", identity.note());
    return json;
  }

  /**
   * Revokes a lease.
   *
   * @param name the name of the lock
   * @param token the lease's token, as shown here
   * @return a map for JSON with the keys {@code released}, {@code outcome} and {@code token}
   * @throws IllegalArgumentException if the token is invalid
   * @throws InterruptedException if the thread was interrupted
   */
  @DeleteOperation
  public Map<String, Object> release(String name, String token) throws InterruptedException {
    long fencingToken = parseToken(token);
    LOGGER.log(
        Level.WARNING,
        "Revoking lock ''{0}'' with token {1} through the Actuator endpoint",
        name,
        token);
    RevokeOutcome outcome = client.revoke(name, fencingToken, RevokeMode.LEASE, RELEASE_WAIT);
    return Map.of(
        "released",
        outcome == RevokeOutcome.RELEASED,
        "outcome",
        outcome.toString(),
        "token",
        token);
  }

  private static long parseToken(String token) {
    try {
      return Long.parseLong(token.strip());
    } catch (NumberFormatException malformed) {
      throw new IllegalArgumentException(
          "'" + token + "' is not a fencing token: use the number shown for the holder", malformed);
    }
  }
}
