package dev.holdfast.etcd.connection;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.TlsManagers;
import dev.holdfast.store.support.HostNames;
import dev.holdfast.store.support.TlsMaterial;
import io.grpc.ChannelCredentials;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Status;
import io.grpc.TlsChannelCredentials;
import io.grpc.netty.shaded.io.grpc.netty.GrpcSslContexts;
import io.grpc.netty.shaded.io.grpc.netty.NettyChannelBuilder;
import io.grpc.netty.shaded.io.grpc.netty.NettySslContextChannelCredentials;
import io.grpc.netty.shaded.io.netty.channel.ChannelOption;
import io.grpc.netty.shaded.io.netty.channel.EventLoopGroup;
import io.grpc.netty.shaded.io.netty.channel.socket.nio.NioSocketChannel;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslContextBuilder;
import io.grpc.netty.shaded.io.netty.handler.ssl.SslProvider;
import io.grpc.netty.shaded.io.netty.util.NetUtil;
import java.io.IOException;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.net.IDN;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Proxy;
import java.net.ProxySelector;
import java.net.URI;
import java.net.UnknownHostException;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;

/**
 * Resolves an endpoint into <i>routes</i>: one gRPC channel builder for each of its current IP
 * addresses, configured with the current certificate files.
 */
final class Routes {

  private static final Logger LOGGER = System.getLogger(Routes.class.getName());

  private static final int MESSAGE_BYTES_MAX = 64 << 20;

  /**
   * Limits the data that etcd can send ahead of a renewal's response. On a slow link, gRPC's
   * default of 1 MiB lets a burst of watch events delay that response until the session is lost.
   */
  private static final int FLOW_CONTROL_WINDOW_BYTES = 128 << 10;

  private static final long PING_INTERVAL_SECONDS = 10;
  private static final long PING_TIMEOUT_SECONDS = 5;

  private final Endpoint endpoint;
  private final EtcdOptions options;
  private final Optional<TlsManagers> tlsManagers;
  private final EventLoopGroup eventLoop;
  private final Executor blockingExecutor;

  // After construction, confined to the single thread of the blocking executor.
  private ChannelCredentials credentials;
  private boolean certificatesUnreadable;
  private List<InetAddress> addresses = List.of();

  /** Throws {@link IllegalArgumentException} if the certificate files are unusable. */
  Routes(
      Endpoint endpoint,
      EtcdOptions options,
      Optional<TlsManagers> tlsManagers,
      EventLoopGroup eventLoop,
      Executor blockingExecutor) {
    this.endpoint = endpoint;
    this.options = options;
    this.tlsManagers = tlsManagers;
    this.eventLoop = eventLoop;
    this.blockingExecutor = blockingExecutor;
    this.credentials = readCredentials();
  }

  Endpoint endpoint() {
    return endpoint;
  }

  boolean usesTls() {
    return options.tls();
  }

  /** Whether the endpoint is an IP address, and so has only one route. */
  boolean isIpLiteral() {
    return NetUtil.isValidIpV4Address(endpoint.host())
        || NetUtil.isValidIpV6Address(endpoint.host());
  }

  /** At least one route, in the resolver's order. Completes on the blocking executor. */
  CompletableFuture<List<NettyChannelBuilder>> resolve() {
    return CompletableFuture.supplyAsync(this::resolveBlocking, blockingExecutor);
  }

  private List<NettyChannelBuilder> resolveBlocking() {
    GrpcDefaults.registerMissingProviders();
    reloadCredentials();
    if (isProxied()) {
      return List.of(
          configure(NettyChannelBuilder.forAddress(endpoint.host(), endpoint.port(), credentials)));
    }
    try {
      addresses = List.of(InetAddress.getAllByName(endpoint.host()));
    } catch (UnknownHostException e) {
      // During a DNS outage, keep using the last known addresses.
      if (addresses.isEmpty()) {
        throw new CallFailedException(Status.UNAVAILABLE.withCause(e));
      }
    }
    return addresses.stream()
        .map(address -> configure(builderFor(address, credentials)).overrideAuthority(authority()))
        .toList();
  }

  /**
   * Hides the address's name, because gRPC rejects any that {@link URI} does not take as a host.
   */
  private NettyChannelBuilder builderFor(InetAddress address, ChannelCredentials credentials) {
    InetAddress unnamed = HostNames.attach(NetUtil.toAddressString(address), address);
    return NettyChannelBuilder.forAddress(
        new InetSocketAddress(unnamed, endpoint.port()), credentials);
  }

  /**
   * Returns the authority of requests, whose host TLS verifies. If {@link URI} finds no host in it,
   * as in {@code etcd_1:2379}, gRPC verifies the whole authority, so it then has no port.
   */
  private String authority() {
    String host = IDN.toASCII(endpoint.host().replaceFirst("%.*", ""));
    String withPort = new Endpoint(host, endpoint.port()).toString();
    return URI.create("//" + withPort).getHost() == null ? host : withPort;
  }

  /**
   * Whether the JVM has an HTTPS proxy for the endpoint. gRPC then connects through the proxy,
   * which resolves the host name itself.
   */
  private boolean isProxied() {
    ProxySelector selector = ProxySelector.getDefault();
    return selector != null
        && selector.select(URI.create("https://" + authority())).stream()
            .anyMatch(proxy -> proxy.type() != Proxy.Type.DIRECT);
  }

  private NettyChannelBuilder configure(NettyChannelBuilder builder) {
    return builder
        .eventLoopGroup(eventLoop)
        .channelType(NioSocketChannel.class)
        .withOption(ChannelOption.CONNECT_TIMEOUT_MILLIS, (int) options.connectTimeout().toMillis())
        .directExecutor()
        // A fixed window turns off the pings that measure bandwidth.
        .flowControlWindow(FLOW_CONTROL_WINDOW_BYTES)
        .offloadExecutor(blockingExecutor)
        .disableRetry()
        .disableServiceConfigLookUp()
        .keepAliveTime(PING_INTERVAL_SECONDS, TimeUnit.SECONDS)
        .keepAliveTimeout(PING_TIMEOUT_SECONDS, TimeUnit.SECONDS)
        .maxInboundMessageSize(MESSAGE_BYTES_MAX);
  }

  /**
   * Rereads the certificate files. Keeps the previous credentials on failure, because files can be
   * missing or half written during a certificate rotation.
   */
  private void reloadCredentials() {
    try {
      credentials = readCredentials();
      certificatesUnreadable = false;
    } catch (IllegalArgumentException e) {
      if (!certificatesUnreadable) {
        LOGGER.log(
            Level.WARNING,
            "Connecting to etcd at {0} with the previous certificates. {1}",
            endpoint,
            e.getMessage());
      }
      certificatesUnreadable = true;
    }
  }

  private ChannelCredentials readCredentials() {
    if (!options.tls()) {
      return InsecureChannelCredentials.create();
    }
    TlsMaterial material = options.tlsSettings().load(tlsManagers);
    if (material.usesEdDsa()) {
      return jdkCredentials(material);
    }
    TlsChannelCredentials.Builder tls = TlsChannelCredentials.newBuilder();
    tls.trustManager(material.trust().getTrustManagers());
    material.keys().ifPresent(it -> tls.keyManager(it.getKeyManagers()));
    ChannelCredentials newCredentials = tls.build();
    // Creating a builder makes gRPC check the managers, so that unusable ones are detected here.
    var _ = builderFor(InetAddress.getLoopbackAddress(), newCredentials);
    return newCredentials;
  }

  /** gRPC prefers its bundled BoringSSL, with which it neither presents nor accepts EdDSA keys. */
  private static ChannelCredentials jdkCredentials(TlsMaterial material) {
    SslContextBuilder tls =
        GrpcSslContexts.configure(SslContextBuilder.forClient(), SslProvider.JDK);
    tls.trustManager(material.trust());
    material.keys().ifPresent(tls::keyManager);
    try {
      return NettySslContextChannelCredentials.create(tls.build());
    } catch (IOException e) {
      throw new IllegalArgumentException("The TLS certificates are unusable: " + e.getMessage(), e);
    }
  }
}
