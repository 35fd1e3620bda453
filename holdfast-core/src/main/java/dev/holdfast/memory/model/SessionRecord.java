package dev.holdfast.memory.model;

import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.Revocation;
import java.util.LinkedHashMap;
import java.util.Map;

/** A live client session in the in-memory store. Confined to its {@link LockSpace}. */
final class SessionRecord {

  final String id;
  final ClientInfo clientInfo;
  final long ttlNanos;

  /** The session's granted and waiting requests. */
  final Map<RequestId, RequestRecord> requests = new LinkedHashMap<>();

  /** The latches that the session awaits. */
  final Map<RequestId, LatchRecord> subscriptions = new LinkedHashMap<>();

  /** Revocations that the client has not acknowledged. */
  final Map<RequestId, Revocation> revocations = new LinkedHashMap<>();

  long deadlineNanos;

  /** The report of long holds and waits; empty for none. */
  String activity = "";

  /** Whether the client is connected and receives events. */
  boolean listening = true;

  SessionRecord(String id, ClientInfo clientInfo, long ttlNanos) {
    this.id = id;
    this.clientInfo = clientInfo;
    this.ttlNanos = ttlNanos;
  }

  void extend(Moment now) {
    deadlineNanos = now.nanos() + ttlNanos;
  }

  boolean hasEnded(Moment now) {
    return now.until(deadlineNanos) <= 0;
  }
}
