package dev.holdfast.testing.proxy;

import java.io.IOException;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.BiConsumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** The state that all connections of a proxy share. Thread-safe. */
final class ProxyState {

  private final boolean parsesRedisProtocol;
  private final NetworkConditions conditions = new NetworkConditions();
  private final ArmedTraps traps = new ArmedTraps();
  private final TrafficCounters traffic = new TrafficCounters();
  private final AtomicReference<@Nullable IOException> firstError = new AtomicReference<>();
  private final Set<String> blackHoledClients = ConcurrentHashMap.newKeySet();
  private volatile UnaryOperator<byte[]> replyRewriter = UnaryOperator.identity();
  private volatile UnaryOperator<byte[]> chunkRewriter = UnaryOperator.identity();
  private volatile BiConsumer<Direction, byte[]> chunkObserver = (direction, chunk) -> {};

  ProxyState(boolean parsesRedisProtocol) {
    this.parsesRedisProtocol = parsesRedisProtocol;
  }

  void rewriteReplies(UnaryOperator<byte[]> rewriter) {
    this.replyRewriter = rewriter;
  }

  void rewriteChunks(UnaryOperator<byte[]> rewriter) {
    chunkRewriter = rewriter;
  }

  void observeChunks(BiConsumer<Direction, byte[]> observer) {
    chunkObserver = observer;
  }

  byte[] rewriteChunk(Direction direction, byte[] chunk) {
    chunkObserver.accept(direction, chunk);
    return chunkRewriter.apply(chunk);
  }

  byte[] rewriteReply(byte[] reply) {
    return replyRewriter.apply(reply);
  }

  /** Whether the proxy parses the Redis protocol or forwards raw bytes. */
  boolean parsesRedisProtocol() {
    return parsesRedisProtocol;
  }

  NetworkConditions conditions() {
    return conditions;
  }

  void blackHoleClients(String marker) {
    blackHoledClients.add(marker);
  }

  void healClients() {
    blackHoledClients.clear();
  }

  boolean isBlackHoled(ClientOpening client) {
    return !blackHoledClients.isEmpty() && blackHoledClients.stream().anyMatch(client::contains);
  }

  ArmedTraps traps() {
    return traps;
  }

  TrafficCounters traffic() {
    return traffic;
  }

  /** Records the proxy's first internal error, which {@link TcpProxy#close} throws. */
  void recordError(IOException error) {
    firstError.compareAndSet(null, error);
  }

  @Nullable IOException firstError() {
    return firstError.get();
  }
}
