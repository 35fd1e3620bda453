package dev.holdfast.redis.connection;

import dev.holdfast.redis.script.Script;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.StoreContext;
import io.lettuce.core.RedisClient;
import io.lettuce.core.api.StatefulRedisConnection;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.pubsub.StatefulRedisPubSubConnection;
import io.lettuce.core.resource.ClientResources;
import io.netty.util.concurrent.Future;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.TimeUnit;

/** Makes wires: connects, says who we are, and looks whether the server can hold locks. */
final class Connector {

  private static final Logger LOGGER = System.getLogger(Connector.class.getName());
  private static final long SHUTDOWN_WAIT_MAX_MILLIS = 2_000;

  private final RedisOptions options;
  private final Driver driver;
  private final StoreContext context;
  private final ServerCheck check;
  private final ClientResources resources;
  private final Dialer dialer;

  // The driver keeps the protocol version in its client, so that there is one for each.
  private final RedisClient resp3;
  private final RedisClient resp2;

  Connector(RedisOptions options, StoreContext context, RedisErrors errors) {
    this.options = options;
    this.driver = new Driver(options, context);
    this.context = context;
    this.check = new ServerCheck(options, errors);
    this.resources = driver.resources();
    this.dialer = new Dialer(options, context, errors, driver, resources);
    this.resp3 = client(ProtocolVersion.RESP3);
    this.resp2 = client(ProtocolVersion.RESP2);
  }

  private RedisClient client(ProtocolVersion protocol) {
    RedisClient client = new QuietClient(resources);
    client.setOptions(driver.clientOptions(protocol));
    return client;
  }

  /** Makes a wire. It is usable when the stage completes. */
  CompletionStage<Wire> connect(Endpoint server) {
    return dialer.dial(
        server,
        Dialer.Role.DATA,
        options.connectTimeout(),
        uri -> connect(server, uri),
        late -> late.fail(new LinkDownException("another address answered first")));
  }

  /** All connections of a wire go to the same address. */
  private CompletionStage<Wire> connect(Endpoint server, ResolvedUri uri) {
    CompletionStage<Wire> made =
        options.protocol() == RedisOptions.Protocol.RESP2
            ? connectResp2(server, uri)
            : connectResp3(server, uri)
                .exceptionallyCompose(
                    failure ->
                        refusesHello(failure)
                            ? connectResp2(server, uri)
                            : CompletableFuture.failedFuture(failure));
    return made.thenCompose(this::verify);
  }

  // The driver's own type of future never completes a stage of a method that came after Java 8, so
  // that each is turned into the plain one at once.
  private CompletionStage<Wire> connectResp3(Endpoint server, ResolvedUri uri) {
    return resp3
        .connectPubSubAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenApply(connection -> wire(server, uri, connection, connection));
  }

  private CompletionStage<Wire> connectResp2(Endpoint server, ResolvedUri uri) {
    return resp2
        .connectPubSubAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenCompose(messages -> addCommands(server, uri, messages));
  }

  private CompletionStage<Wire> addCommands(
      Endpoint server, ResolvedUri uri, StatefulRedisPubSubConnection<String, String> messages) {
    return resp2
        .connectAsync(TextCodec.INSTANCE, uri)
        .toCompletableFuture()
        .thenApply(commands -> wire(server, uri, messages, commands))
        .whenComplete(
            (wire, failure) -> {
              if (failure != null) {
                CompletableFuture<?> unused = Driver.close(messages);
              }
            });
  }

  private Wire wire(
      Endpoint server,
      ResolvedUri uri,
      StatefulRedisPubSubConnection<String, String> messages,
      StatefulRedisConnection<String, String> commands) {
    Wire wire = new Wire(server, messages, commands, context, options.timeout());
    if (options.minReplicas() > 0) {
      wire.confirmedBy(new Replicas(options, context.time(), () -> waitLine(wire, uri)));
    }
    if (options.topology() != RedisOptions.Topology.INDEPENDENT) {
      wire.onFirstSubscription(channel -> ScriptProbe.checkMessaging(wire, channel));
    }
    wire.start();
    return wire;
  }

  /** A connection to the process that a wire leads to, for the waiting alone. */
  private CompletionStage<WaitLine> waitLine(Wire wire, ResolvedUri uri) {
    Duration silenceMax = options.timeout().plus(options.minReplicasTimeout());
    return dialer
        .refresh(uri)
        .thenCompose(fresh -> resp2.connectAsync(TextCodec.INSTANCE, fresh).toCompletableFuture())
        .thenCompose(
            connection -> {
              WaitLine line =
                  new WaitLine(connection, context, silenceMax, wire.isSharded(), wire::fail);
              return line.verify(wire.facts().process())
                  .whenComplete(
                      (verified, failure) -> {
                        if (failure != null) {
                          line.fail(failure);
                        }
                      });
            });
  }

  private static boolean refusesHello(Throwable failure) {
    Optional<String> error = RedisErrors.serverError(failure);
    return error.isPresent()
        && (error.get().startsWith("NOPROTO")
            || error.get().startsWith("ERR unknown command")
            || (error.get().startsWith("NOPERM") && error.get().contains("hello")));
  }

  /**
   * Looks at the server, and makes it know the scripts. Without the right to load them, they are
   * sent whole the first time that they are needed.
   */
  private CompletionStage<Wire> verify(Wire wire) {
    return wire.info()
        .thenApply(
            info -> {
              ServerFacts facts = ServerFacts.parse(info);
              List<String> warnings = check.at(wire.server()).check(facts, wire.isShared());
              wire.verified(facts, warnings, context.time().nanos());
              return wire;
            })
        .thenCompose(this::loadScripts)
        .whenComplete(
            (verified, failure) -> {
              if (failure != null) {
                wire.fail(failure);
              }
            });
  }

  private CompletionStage<Wire> loadScripts(Wire wire) {
    List<CompletableFuture<String>> loads = new ArrayList<>();
    boolean plain = options.topology() == RedisOptions.Topology.INDEPENDENT;
    for (Script script : plain ? Script.PLAIN : Script.OWN) {
      loads.add(wire.load(script.form(wire.isSharded())));
    }
    return CompletableFuture.allOf(loads.toArray(CompletableFuture<?>[]::new))
        .handle(
            (loaded, failure) -> {
              if (failure != null && wire.down() != null) {
                throw new CompletionException(failure);
              }
              return wire;
            });
  }

  /** What makes connections that are not wires. */
  RedisClient plainClient() {
    return resp2;
  }

  Dialer dialer() {
    return dialer;
  }

  /** Frees threads, sockets and timers. */
  CompletionStage<Void> close() {
    dialer.close();
    return CompletableFuture.allOf(shutdown(resp3), shutdown(resp2))
        .exceptionally(failure -> null)
        .thenCompose(closed -> shutdownResources());
  }

  private CompletableFuture<Void> shutdownResources() {
    return ended(resources.shutdown(0, SHUTDOWN_WAIT_MAX_MILLIS, TimeUnit.MILLISECONDS))
        .thenCompose(ended -> ended(driver.endLoops(SHUTDOWN_WAIT_MAX_MILLIS)));
  }

  private static CompletableFuture<Void> ended(Future<?> shutdown) {
    CompletableFuture<Void> ended = new CompletableFuture<>();
    Future<?> unused =
        shutdown.addListener(
            end -> {
              if (!end.isSuccess()) {
                LOGGER.log(Level.DEBUG, "Shutting down failed", end.cause());
              }
              ended.complete(null);
            });
    return ended;
  }

  private static CompletableFuture<Void> shutdown(RedisClient client) {
    return client.shutdownAsync(0, SHUTDOWN_WAIT_MAX_MILLIS, TimeUnit.MILLISECONDS);
  }
}
