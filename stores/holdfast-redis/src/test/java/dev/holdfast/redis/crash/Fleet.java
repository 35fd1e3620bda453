package dev.holdfast.redis.crash;

import static dev.holdfast.redis.crash.Deployment.TAG;
import static dev.holdfast.redis.crash.Deployment.WAIT;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockKind;
import dev.holdfast.LockListener;
import dev.holdfast.LossReason;
import dev.holdfast.StoreRefusedException;
import dev.holdfast.testing.server.RedisServer;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.stream.IntStream;

/** The clients of a deployment, and what they report. */
final class Fleet implements AutoCloseable {

  private final Deployment deployment;
  private final String options;
  private final List<LockClient> clients = new ArrayList<>();
  private final Queue<String> reclaimed = new ConcurrentLinkedQueue<>();
  private final Queue<String> lost = new ConcurrentLinkedQueue<>();

  private Fleet(Deployment deployment, String options) {
    this.deployment = deployment;
    this.options = options;
  }

  /**
   * Returns once the deployment grants locks.
   *
   * @param ttl every client's TTL. With the default one, the address has no option for the pause
   * @param moreOptions empty, or options that each begin with {@code &}
   */
  static Fleet of(Deployment deployment, Duration ttl, String moreOptions)
      throws InterruptedException {
    deployment.awaitReplication();
    try (LockClient first = LockClient.connect(deployment.uri())) {
      first.lock(TAG + "first").acquire(WAIT).close();
    }
    long seconds = ttl.toSeconds();
    String longest = seconds == 30 ? "" : "&longestTtl=" + seconds + "s";
    return new Fleet(deployment, "?ttl=" + seconds + "s" + longest + moreOptions);
  }

  LockClient connect(String name) {
    return open(name, deployment.uri() + options);
  }

  LockClient connect(String name, SentinelRoute route) {
    return open(name, route.uri() + options);
  }

  /** Deleting the user from a server then cuts this client off from it. */
  LockClient connectAsUser(String user, List<RedisServer> servers) {
    for (RedisServer server : servers) {
      Deployment.command(server, "ACL", "SETUSER", user, "on", ">secret", "~*", "&*", "+@all");
    }
    return open(user, deployment.uri().replace("://", "://" + user + ":secret@") + options);
  }

  private LockClient open(String name, String uri) {
    LockClient client = LockClient.builder(uri).clientName(name).connect();
    clients.add(client);
    client.addListener(
        new LockListener() {
          @Override
          public void onReclaimed(LockKind kind, String lock) {
            reclaimed.add(lock);
          }

          @Override
          public void onLost(
              LockKind kind, String lock, long token, Duration held, LossReason reason) {
            lost.add(lock);
          }
        });
    return client;
  }

  /** The name of every lease that a client has reclaimed. */
  List<String> reclaimed() {
    return List.copyOf(reclaimed);
  }

  /** The name of every lease that a client has lost. */
  List<String> lost() {
    return List.copyOf(lost);
  }

  static List<String> names(String prefix, int count) {
    return IntStream.range(0, count).mapToObj(i -> TAG + prefix + i).toList();
  }

  private static List<CompletableFuture<Lease>> requestAll(LockClient client, List<String> names) {
    return names.stream().map(name -> client.lock(name).acquireAsync(WAIT)).toList();
  }

  static List<Lease> acquireAll(LockClient client, List<String> names) {
    return requestAll(client, names).stream().map(CompletableFuture::join).toList();
  }

  static void assertAllRefused(LockClient client, List<String> names) {
    assertThat(requestAll(client, names))
        .allSatisfy(request ->
            assertThat(request)
                .failsWithin(WAIT)
                .withThrowableOfType(ExecutionException.class)
                .withCauseInstanceOf(StoreRefusedException.class));
  }

  static void releaseAll(List<Lease> leases) {
    leases.stream().map(Lease::closeAsync).toList().forEach(CompletableFuture::join);
  }

  @Override
  public void close() {
    clients.forEach(each -> each.shutdown(Duration.ZERO));
  }
}
