package dev.holdfast.engine.session;

import dev.holdfast.LossReason;
import dev.holdfast.spi.RequestId;
import dev.holdfast.spi.SessionListener.Known;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The requests that are registered with a session, called its <i>members</i>. Thread-safe; notifies
 * members on the calling thread.
 */
final class SessionMembers {

  private final Map<RequestId, SessionMember> members = new ConcurrentHashMap<>();

  void add(SessionMember member) {
    members.put(member.id(), member);
  }

  @Nullable SessionMember get(RequestId id) {
    return members.get(id);
  }

  @Nullable SessionMember remove(RequestId id) {
    return members.remove(id);
  }

  int size() {
    return members.size();
  }

  /** A live view of the members. */
  Collection<SessionMember> all() {
    return members.values();
  }

  /**
   * A snapshot in creation order. Sorting by ID gives that order, because a client's request IDs
   * differ only in a counter.
   */
  List<SessionMember> oldestFirst() {
    Comparator<String> numeric =
        Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());
    List<SessionMember> all = new ArrayList<>(all());
    all.sort(Comparator.comparing(member -> member.id().value(), numeric));
    return all;
  }

  /** The requests that the store should have, for verification after a reconnect. */
  List<Known> trackedRequests() {
    return all().stream().flatMap(member -> member.trackedRequest().stream()).toList();
  }

  List<Known> releasingRequests() {
    return all().stream()
        .filter(SessionMember::isReleasing)
        .map(member -> new Known(member.id(), member.resource(), /* held= */ false))
        .toList();
  }

  void notifyMember(RequestId id, Consumer<SessionMember> event) {
    SessionMember member = members.get(id);
    if (member != null) {
      event.accept(member);
    }
  }

  /**
   * Removes all members and notifies them that the session is lost. Only the thread that removes a
   * member notifies it, so each is notified once.
   */
  void notifyLost(LossReason reason) {
    for (RequestId id : List.copyOf(members.keySet())) {
      SessionMember member = members.remove(id);
      if (member != null) {
        member.onSessionLost(reason);
      }
    }
  }
}
