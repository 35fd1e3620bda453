package dev.holdfast.redis.driver;

import dev.holdfast.redis.error.ConnectionDownException;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.Scheduler;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.store.support.HostNames;
import io.lettuce.core.resource.ClientResources;
import io.lettuce.core.resource.Transports;
import io.netty.channel.EventLoopGroup;
import io.netty.resolver.AddressResolver;
import io.netty.util.NetUtil;
import io.netty.util.concurrent.DefaultThreadFactory;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;

/**
 * Resolves all addresses of a host with the driver's resolver, which is Netty's DNS client if
 * present, and failing that with the JVM's resolver. The latter blocks, so lookups run on dedicated
 * threads, at most one per endpoint.
 */
final class HostLookup {

  private final ClientResources resources;
  private final Scheduler scheduler;
  private final Map<Endpoint, CompletableFuture<List<InetSocketAddress>>> latestLookups =
      new ConcurrentHashMap<>();
  private final ExecutorService threads;

  // Allocated once, on first use. Lettuce counts allocations and its shutdown releases only one, so
  // a second would keep the network threads running.
  private final Map<Class<? extends EventLoopGroup>, EventLoopGroup> loops =
      new ConcurrentHashMap<>();

  HostLookup(ClientResources resources, Scheduler scheduler, ClientThreads clientThreads) {
    this.resources = resources;
    this.scheduler = scheduler;
    this.threads =
        Executors.newCachedThreadPool(
            clientThreads.adding(new DefaultThreadFactory("holdfast-dns", true)));
  }

  /** Completes within the timeout, with at least one address or exceptionally. */
  CompletableFuture<List<InetSocketAddress>> addresses(Endpoint server, Duration timeout) {
    InetSocketAddress name = InetSocketAddress.createUnresolved(server.host(), server.port());
    if (NetUtil.isValidIpV4Address(server.host()) || NetUtil.isValidIpV6Address(server.host())) {
      return CompletableFuture.completedFuture(List.of(name));
    }
    EventLoopGroup group =
        loops.computeIfAbsent(
            Transports.eventLoopGroupClass(), resources.eventLoopGroupProvider()::allocate);
    AddressResolver<?> resolver = resources.addressResolverGroup().getResolver(group.next());
    CompletableFuture<List<InetSocketAddress>> found =
        latestLookups
            .compute(
                server,
                (key, before) ->
                    before != null && !before.isDone()
                        ? before
                        : CompletableFuture.supplyAsync(
                            () -> resolve(resolver, name, timeout), threads))
            .copy();
    Scheduler.Timer timeoutTimer =
        scheduler.schedule(() -> found.completeExceptionally(timedOut(timeout)), timeout.toNanos());
    return found.whenComplete((addresses, failure) -> timeoutTimer.cancel());
  }

  private static List<InetSocketAddress> resolve(
      AddressResolver<?> resolver, InetSocketAddress name, Duration timeout) {
    try {
      Set<InetSocketAddress> found = new LinkedHashSet<>();
      for (InetAddress address : lookUp(resolver, name, timeout)) {
        // TLS must verify the configured name, and not an alias that the resolver substituted.
        found.add(
            new InetSocketAddress(HostNames.attach(name.getHostString(), address), name.getPort()));
      }
      return List.copyOf(found);
    } catch (TimeoutException timedOut) {
      throw timedOut(timeout);
    } catch (InterruptedException closed) {
      Thread.currentThread().interrupt();
      throw new ConnectionDownException("the client is closed");
    } catch (UnknownHostException unknown) {
      throw new CompletionException(unknown);
    }
  }

  /** Netty's client comes first, because the JVM's cache ignores a failover's new DNS record. */
  private static List<InetAddress> lookUp(
      AddressResolver<?> resolver, InetSocketAddress name, Duration timeout)
      throws InterruptedException, TimeoutException, UnknownHostException {
    try {
      List<? extends SocketAddress> found =
          Blocking.get(resolver.resolveAll(name), timeout.toNanos(), TimeUnit.NANOSECONDS);
      return found.stream().map(it -> ((InetSocketAddress) it).getAddress()).toList();
    } catch (ExecutionException notInDns) {
      // The JVM has further sources, such as the system's name services and jdk.net.hosts.file.
      return List.of(InetAddress.getAllByName(name.getHostString()));
    }
  }

  private static ConnectionDownException timedOut(Duration timeout) {
    return new ConnectionDownException(
        "host name not resolved in " + DurationText.of(timeout) + "; check the DNS servers");
  }

  void close() {
    threads.shutdownNow();
  }
}
