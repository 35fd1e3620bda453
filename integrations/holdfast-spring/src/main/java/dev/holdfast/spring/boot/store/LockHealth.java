package dev.holdfast.spring.boot.store;

import dev.holdfast.ClientStatus;
import dev.holdfast.ClientStatus.Session;
import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * The health of a lock client. Leases survive a short outage, so the client is reported as down
 * only if the store is unreachable and no session is still valid. It is up but degraded while the
 * store {@linkplain LockClient#storeProblem grants no locks}: all instances share the store, so a
 * load balancer would otherwise remove all of them at once.
 *
 * @param up whether locks can be used
 * @param details the details for the health endpoint
 */
public record LockHealth(boolean up, Map<String, Object> details) {

  private static final String PROBE_LOCK_NAME = "holdfast:health";

  /** Checks a client's health, with one query to its store. */
  public static LockHealth of(LockClient client) {
    String failure = probeFailure(client);
    ClientStatus status = client.status();
    String reason =
        failure != null ? failure : client.storeProblem().orElse(sessionProblem(status));
    Map<String, Object> details = new LinkedHashMap<>();
    details.put("store", client.store());
    details.put("session", sessionState(status));
    status.validity().ifPresent(it -> details.put("remaining", it.toString()));
    details.put("held", status.held().size());
    details.put("degraded", reason != null);
    if (reason != null) {
      details.put("reason", reason);
    }
    List<String> warnings = client.storeWarnings();
    if (!warnings.isEmpty()) {
      details.put("warnings", warnings);
    }
    return new LockHealth(failure == null || !status.sessions().isEmpty(), details);
  }

  private static @Nullable String probeFailure(LockClient client) {
    try {
      var _ = client.lock(PROBE_LOCK_NAME).isLocked();
      return null;
    } catch (HoldfastException failure) {
      return failure.getMessage();
    }
  }

  private static @Nullable String sessionProblem(ClientStatus status) {
    if (status.sessions().stream().anyMatch(Session::suspect)) {
      return "a session has had no confirmed renewal for half of its TTL";
    }
    return status.sessions().stream().allMatch(Session::attached)
        ? null
        : "a session is disconnected";
  }

  private static String sessionState(ClientStatus status) {
    if (status.sessions().isEmpty()) {
      return "NONE";
    }
    return status.sessions().stream().anyMatch(Session::suspect) ? "SUSPECT" : "VALID";
  }
}
