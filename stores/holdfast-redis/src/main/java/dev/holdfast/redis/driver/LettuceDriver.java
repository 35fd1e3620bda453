package dev.holdfast.redis.driver;

import dev.holdfast.Credentials;
import dev.holdfast.redis.options.RedisOptions;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.spi.TlsManagers;
import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.store.support.TlsMaterial;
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
import io.lettuce.core.resource.ThreadFactoryProvider;
import io.netty.channel.Channel;
import io.netty.channel.EventLoop;
import io.netty.handler.flush.FlushConsolidationHandler;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.Future;
import java.net.InetSocketAddress;
import java.time.Duration;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * Configures Lettuce so that it never reconnects, never resends a command, and shares no resources
 * with other clients.
 */
public final class LettuceDriver {

  // One thread could handle the traffic, but a second thread keeps a slow handshake from delaying a
  // session renewal.
  private static final int THREADS = 2;
  private static final Duration KEEP_ALIVE_IDLE = Duration.ofSeconds(10);
  private static final Duration KEEP_ALIVE_INTERVAL = Duration.ofSeconds(3);
  private static final int KEEP_ALIVE_COUNT = 3;
  private static final int CONSOLIDATED_FLUSHES_MAX = 256;

  private final RedisOptions options;
  private final String clientName;
  private final Optional<TlsManagers> tls;
  private final ThreadFactoryProvider threadFactories;
  private final EventLoopGroupProvider loops;

  /**
   * Creates the configuration; starts no threads.
   *
   * @throws IllegalArgumentException if certificates are configured but TLS is not
   */
  public LettuceDriver(RedisOptions options, StoreContext context) {
    this.options = options;
    this.clientName = context.clientName();
    this.tls = context.tlsFor(options.tls());
    ClientThreads threads = context.threads();
    this.threadFactories = pool -> threads.adding(new DefaultThreadFactory(pool, true));
    // Redlock sends each call to all nodes at once. One thread handles that fastest, because more
    // threads would only be woken to compete for the processor.
    boolean independentNodes = options.topology() == RedisOptions.Topology.INDEPENDENT;
    this.loops = new DefaultEventLoopGroupProvider(independentNodes ? 1 : THREADS, threadFactories);
  }

  public ClientResources resources() {
    return NettyThreadLocals.removeAfter(() ->
        ClientResources.builder()
            .eventLoopGroupProvider(loops)
            .threadFactoryProvider(threadFactories)
            .computationThreadPoolSize(THREADS)
            .commandLatencyRecorder(CommandLatencyRecorder.disabled())
            .socketAddressResolver(ResolvedUri.RESOLVER)
            .nettyCustomizer(new ChannelSetup())
            .build());
  }

  /** Stops the network threads. Shutting down the client resources leaves them running. */
  public Future<Boolean> shutdownEventLoops(long timeoutMillis) {
    return loops.shutdown(0, timeoutMillis, TimeUnit.MILLISECONDS);
  }

  /** The event loop that runs the calling thread, if any. */
  public static Optional<EventLoop> currentEventLoop(ClientResources resources) {
    return resources.nettyCustomizer() instanceof ChannelSetup customizer
        ? customizer.usedLoops.stream().filter(EventLoop::inEventLoop).findAny()
        : Optional.empty();
  }

  /** Prepares each new channel, on its event loop. */
  private static final class ChannelSetup implements NettyCustomizer {
    private final Set<EventLoop> usedLoops = ConcurrentHashMap.newKeySet();

    @Override
    public void afterChannelInitialized(Channel channel) {
      usedLoops.add(channel.eventLoop());
      HandshakeFailure.observe(channel);
      // Combines commands that are sent at about the same time into one socket write.
      channel.pipeline().addFirst(new FlushConsolidationHandler(CONSOLIDATED_FLUSHES_MAX, true));
    }
  }

  /** Returns the URI for one address of a server. */
  ResolvedUri uri(InetSocketAddress address, Optional<Credentials> login, int database) {
    ResolvedUri uri =
        new ResolvedUri(
            address, login.map(Credentials::username).orElse(""), options.connectTimeout());
    uri.setDatabase(database);
    uri.setClientName(clientNameForRedis());
    uri.setSsl(options.tls());
    uri.setVerifyPeer(
        switch (options.verify()) {
          case FULL -> SslVerifyMode.FULL;
          case CA -> SslVerifyMode.CA;
          case NONE -> SslVerifyMode.NONE;
        });
    login.ifPresent(credentials ->
        uri.setCredentialsProvider(
            new StaticCredentialsProvider(
                credentials.username().isEmpty() ? null : credentials.username(),
                credentials.password().toCharArray())));
    // Otherwise Lettuce sends CLIENT SETINFO, which few servers support and which a restricted user
    // may not run.
    uri.setLibraryName("");
    uri.setLibraryVersion("");
    return uri;
  }

  /** Redis accepts only printable ASCII without spaces as a connection name. */
  private String clientNameForRedis() {
    return "holdfast:" + clientName.replaceAll("[^!-~]", "_");
  }

  public ClientOptions clientOptions(ProtocolVersion protocol) {
    return withoutMaintenanceNotifications(ClientOptions.builder())
        .autoReconnect(false)
        .disconnectedBehavior(DisconnectedBehavior.REJECT_COMMANDS)
        .pingBeforeActivateConnection(false)
        // SilenceDetector bounds every call, which is cheaper than Lettuce's timer per command.
        .timeoutOptions(TimeoutOptions.builder().timeoutCommands(false).build())
        .protocolVersion(protocol)
        .socketOptions(socketOptions())
        .sslOptions(options.tls() ? sslOptions() : ClientOptions.DEFAULT_SSL_OPTIONS)
        .build();
  }

  /**
   * Disables maintenance notifications. Lettuce 7 requests them on each connection, and most
   * servers count that request as an error. They are useful only with auto-reconnect. Uses
   * reflection because this code is compiled against Lettuce 6.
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

  /** Closes a connection unless it is already closed, in which case Lettuce would log a warning. */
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
   * Whether keep-alive timing can be set, which needs the module {@code jdk.net}. In a trimmed
   * runtime without it, a dead connection is detected only by its next command, such as a renewal.
   */
  private static boolean canTuneKeepAlive() {
    try {
      Class.forName("jdk.net.ExtendedSocketOptions", false, SocketOptions.class.getClassLoader());
      return true;
    } catch (ClassNotFoundException absent) {
      return false;
    }
  }

  private SslOptions sslOptions() {
    return SslOptions.builder()
        .jdkSslProvider()
        .handshakeTimeout(options.connectTimeout())
        .sslContext(this::loadCertificates)
        .build();
  }

  /** The driver calls this for each connection, so the files can be replaced. */
  private void loadCertificates(SslContextBuilder context) {
    TlsMaterial material = options.tlsSettings().load(tls);
    material.keys().ifPresent(context::keyManager);
    context.trustManager(material.trust());
  }
}
