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

/** The requests that hang on a session. Thread-safe; tells members on the caller's thread. */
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

  /** A view of all, as they are at the moment. */
  Collection<SessionMember> all() {
    return members.values();
  }

  /** A snapshot in the order of creation: a client's request ids differ only in a counter. */
  List<SessionMember> oldestFirst() {
    Comparator<String> numeric =
        Comparator.comparingInt(String::length).thenComparing(Comparator.naturalOrder());
    List<SessionMember> all = new ArrayList<>(all());
    all.sort(Comparator.comparing(member -> member.id().value(), numeric));
    return all;
  }

  /** What the members know of themselves for a new connection. */
  List<Known> known() {
    return all().stream().flatMap(member -> member.known().stream()).toList();
  }

  void notifyMember(RequestId id, Consumer<SessionMember> event) {
    SessionMember member = members.get(id);
    if (member != null) {
      event.accept(member);
    }
  }

  /** Removes all; each is told by whoever removes it, so only once. */
  void notifyLost(LossReason reason) {
    for (RequestId id : List.copyOf(members.keySet())) {
      SessionMember member = members.remove(id);
      if (member != null) {
        member.onSessionLost(reason);
      }
    }
  }
}
