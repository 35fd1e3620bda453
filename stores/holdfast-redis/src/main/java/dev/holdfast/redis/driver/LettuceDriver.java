package dev.holdfast.redis.driver;

import dev.holdfast.Credentials;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TlsManagers;
import dev.holdfast.store.support.KeyStores;
import io.lettuce.core.ClientOptions;
import io.lettuce.core.ClientOptions.DisconnectedBehavior;
import io.lettuce.core.RedisChannelHandler;
import io.lettuce.core.SocketOptions;
import io.lettuce.core.SocketOptions.KeepAliveOptions;
import io.lettuce.core.SocketOptions.TcpUserTimeoutOptions;
import io.lettuce.core.SslOptions;
import io.lettuce.core.SslVerifyMode;
import io.lettuce.core.StaticCredentialsProvider;
import io.lettuce.core.TimeoutOptions;
import io.lettuce.core.api.StatefulConnection;
import io.lettuce.core.metrics.CommandLatencyRecorder;
import io.lettuce.core.protocol.ProtocolVersion;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.DefaultEventLoopGroupProvider;
import io.lettuce.core.resource.EpollProvider;
import io.lettuce.core.resource.EventLoopGroupProvider;
import io.lettuce.core.resource.NettyCustomizer;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/** How the driver is set up: it connects once, repeats nothing, and shares nothing with others. */
public final class LettuceDriver {

  // One thread each would do for the traffic; two let a slow hand-shake not stop a renewal.
  private static final int THREADS = 2;
  private static final Duration KEEP_ALIVE_IDLE = Duration.ofSeconds(10);
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(3);
  private static final int KEEP_ALIVE_COUNT = 3;
  private static final int CONSOLIDATED_FLUSHES_MAX = 256;

  private final RedisOptions options;
  private final String clientName;
  private final Optional<TlsManagers> tls;
  private final EventLoopGroupProvider loops;

  /**
   * Sets nothing up yet.
   *
   * @throws IllegalArgumentException if there are certificates for connections without TLS
   */
  public LettuceDriver(RedisOptions options, StoreContext context) {
    this.options = options;
    this.clientName = context.clientName();
    this.tls = context.tlsFor(options.tls());
    // What several nodes are asked at once is sent and heard by one thread: others would only be
    // woken to take its processor from it.
    boolean independentNodes = options.topology() == RedisOptions.Topology.INDEPENDENT;
    this.loops = new DefaultEventLoopGroupProvider(independentNodes ? 1 : THREADS);
  }

  public ClientResources resources() {
    return ClientResources.builder()
        .eventLoopGroupProvider(loops)
        .computationThreadPoolSize(THREADS)
        .commandLatencyRecorder(CommandLatencyRecorder.disabled())
        .socketAddressResolver(ResolvedUri.RESOLVER)
        .nettyCustomizer(new FlushConsolidation())
        .build();
  }

  /** Ends the threads of the network, which the resources leave alone. */
  public Future<Boolean> shutdownEventLoops(long timeoutMillis) {
    return loops.shutdown(0, timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** The event loop that runs the calling thread, if any. */
  public static Optional<EventLoop> currentEventLoop(ClientResources resources) {
    return resources.nettyCustomizer() instanceof FlushConsolidation customizer
        ? customizer.usedLoops.stream().filter(EventLoop::inEventLoop).findAny()
        : Optional.empty();
  }

  /** Commands that are sent at about the same time leave in one write to the socket. */
  private static final class FlushConsolidation implements NettyCustomizer {
    private final Set<EventLoop> usedLoops = ConcurrentHashMap.newKeySet();

    @Override
    public void afterChannelInitialized(Channel channel) {
      usedLoops.add(channel.eventLoop());
      channel.pipeline().addFirst(new FlushConsolidationHandler(CONSOLIDATED_FLUSHES_MAX, true));
    }
  }

  /** How one address of a server is reached. */
  ResolvedUri uri(InetSocketAddress address, Optional<Credentials> login, int database) {
    ResolvedUri uri = new ResolvedUri(address, options.connectTimeout());
    uri.setDatabase(database);
    uri.setClientName(clientNameForRedis());
    uri.setSsl(options.tls());
    uri.setVerifyPeer(
        switch (options.verify()) {
          case FULL -> SslVerifyMode.FULL;
          case CA -> SslVerifyMode.CA;
          case NONE -> SslVerifyMode.NONE;
        });
    login.ifPresent(
        credentials ->
            uri.setCredentialsProvider(
                new StaticCredentialsProvider(
                    credentials.username().isEmpty() ? null : credentials.username(),
                    credentials.password().toCharArray())));
    // Otherwise the driver sends its own name and version, which few servers know of and which a
    // user with few rights may not.
    uri.setLibraryName("");
    uri.setLibraryVersion("");
    return uri;
  }

  /** Redis takes only printable ASCII without spaces as the name of a connection. */
  private String clientNameForRedis() {
    return "holdfast:" + clientName.replaceAll("[^!-~]", "_");
  }

  public ClientOptions clientOptions(ProtocolVersion protocol) {
    return withoutMaintenanceNotifications(ClientOptions.builder())
        .autoReconnect(false)
        .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
        .pingBeforeActivateConnection(false)
        // The silence watch bounds every call; a timer of the driver's for each command costs more.
        .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
        .protocolVersion(protocol)
        .socketOptions(socketOptions())
        .sslOptions(options.tls() ? sslOptions() : ClientOptions.DEFAULT_SSL_OPTIONS)
        .build();
  }

  /**
   * Lettuce 7 requests them on each connection, which most servers count as an error, and acts on
   * them only with auto-reconnect. Reflection, because this is compiled against Lettuce 6.
   */
  private static ClientOptions.Builder withoutMaintenanceNotifications(
      ClientOptions.Builder builder) {
    try {
      Class<?> config = Class.forName("io.lettuce.core.MaintNotificationsConfig");
      ClientOptions.Builder.class
          .getMethod("maintNotificationsConfig", config)
          .invoke(builder, config.getMethod("disabled").invoke(null));
    } catch (ReflectiveOperationException absent) {
      // This version of the driver has no such setting.
    }
    return builder;
  }

  /** Closes a connection unless it is closed: the driver logs a warning for each further time. */
  public static CompletableFuture<Void> close(StatefulConnection<?, ?> connection) {
    return connection instanceof RedisChannelHandler<?, ?> handler && handler.isClosed()
        ? CompletableFuture.completedFuture(null)
        : connection.closeAsync();
  }

  private SocketOptions socketOptions() {
    SocketOptions.Builder socket =
        SocketOptions.builder().connectTimeout(options.connectTimeout()).tcpNoDelay(true);
    if (canTuneKeepAlive()) {
      socket.keepAlive(
          KeepAliveOptions.builder()
              .enable()
              .idle(KEEP_ALIVE_IDLE)
              .interval(KEEP_ALIVE_INTERVAL)
              .count(KEEP_ALIVE_COUNT)
              .build());
    } else {
      socket.keepAlive(true);
    }
    if (EpollProvider.isAvailable()) {
      socket.tcpUserTimeout(
          TcpUserTimeoutOptions.builder().enable().tcpUserTimeout(options.timeout()).build());
    }
    return socket.build();
  }

  /**
   * A trimmed runtime may lack the module {@code jdk.net}. A dead connection is then detected by
   * its next command, such as a renewal.
   */
  private static boolean canTuneKeepAlive() {
    try {
      Class.forName("jdk.net.ExtendedSocketOptions", false, SocketOptions.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException absent) {
      return false;
    }
  }

  /** The driver reads the files again for each connection. */
  private SslOptions sslOptions() {
    SslOptions.Builder ssl =
        SslOptions.builder()
            .jdkSslProvider()
            .keyStoreType(KeyStores.inMemoryType())
            .handshakeTimeout(options.connectTimeout());
    options.file("ca").ifPresent(ca -> ssl.trustManager(ca.toFile()));
    options
        .file("cert")
        .ifPresent(
            cert ->
                ssl.keyManager(
                    cert.toFile(), options.file("key").orElseThrow().toFile(), new char[0]));
    tls.flatMap(TlsManagers::keys).ifPresent(ssl::keyManager);
    tls.flatMap(TlsManagers::issuers).ifPresent(ssl::trustManager);
    return ssl.build();
  }
}
