package dev.holdfast.redis.simulation;

import dev.holdfast.redis.script.Script;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** One Redis server of a simulation. A command takes no virtual time. */
abstract class SimulatedServer implements AutoCloseable {

  private final Map<String, Set<SimulatedConnection>> subscribers = new LinkedHashMap<>();

  abstract Object evaluate(Script script, List<String> keys, List<String> arguments);

  /** Runs the script as a release had it. */
  Object evaluateAsReleased(
      ReleasedScripts released, Script script, List<String> keys, List<String> arguments) {
    throw new UnsupportedOperationException();
  }

  abstract String info();

  /** A server that is not running answers nothing, and refuses connections. */
  boolean isRunning() {
    return true;
  }

  /** Called when a client has connected. */
  void onConnected() {}

  /** Called when a channel gains its first subscriber or loses its last subscriber. */
  void onSubscriptionChanged(String channel, boolean subscribed) {}

  final void subscribe(String channel, SimulatedConnection connection) {
    if (!subscribers.containsKey(channel)) {
      subscribers.put(channel, new LinkedHashSet<>());
      onSubscriptionChanged(channel, true);
    }
    subscribers.get(channel).add(connection);
  }

  final void unsubscribe(String channel, SimulatedConnection connection) {
    Set<SimulatedConnection> all = subscribers.get(channel);
    if (all != null && all.remove(connection) && all.isEmpty()) {
      subscribers.remove(channel);
      onSubscriptionChanged(channel, false);
    }
  }

  final void disconnect(SimulatedConnection connection) {
    List.copyOf(subscribers.keySet()).forEach(channel -> unsubscribe(channel, connection));
  }

  /** Lists each channel once per subscriber. */
  final List<String> channels() {
    return subscribers.entrySet().stream()
        .flatMap(channel -> channel.getValue().stream().map(_ -> channel.getKey()))
        .toList();
  }

  final int channelCount() {
    return subscribers.size();
  }

  final void publish(String channel, String message) {
    subscribers.getOrDefault(channel, Set.of()).forEach(each -> each.push(channel, message));
  }

  @Override
  public void close() {}
}
