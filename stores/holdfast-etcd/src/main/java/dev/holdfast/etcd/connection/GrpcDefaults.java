package dev.holdfast.etcd.connection;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;

/**
 * Registers gRPC's default name resolver and load balancer. Building an uber jar can overwrite the
 * service files through which gRPC normally finds them.
 */
final class GrpcDefaults {

  private GrpcDefaults() {}

  /** Registers the missing providers. The registries are thread-safe and tolerate duplicates. */
  static void registerMissingProviders() {
    NameResolverRegistry resolvers = NameResolverRegistry.getDefaultRegistry();
    if (resolvers.getProviderForScheme("dns") == null) {
      resolvers.register(
          create("io.grpc.internal.DnsNameResolverProvider", NameResolverProvider.class));
    }
    LoadBalancerRegistry balancers = LoadBalancerRegistry.getDefaultRegistry();
    if (balancers.getProvider("pick_first") == null) {
      balancers.register(
          create("io.grpc.internal.PickFirstLoadBalancerProvider", LoadBalancerProvider.class));
    }
  }

  // Uses reflection because grpc-core is only a runtime dependency.
  private static <T> T create(String name, Class<T> type) {
    try {
      return Class.forName(name).asSubclass(type).getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name + " could not be instantiated", e);
    }
  }
}
