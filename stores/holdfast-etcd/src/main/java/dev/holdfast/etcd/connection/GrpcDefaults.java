package dev.holdfast.etcd.connection;

import io.grpc.LoadBalancerProvider;
import io.grpc.LoadBalancerRegistry;
import io.grpc.NameResolverProvider;
import io.grpc.NameResolverRegistry;

/** gRPC's default resolver and balancer, whose service files a merged jar may have overwritten. */
final class GrpcDefaults {

  private GrpcDefaults() {}

  /** Registers those that are missing. The registries are thread-safe and tolerate duplicates. */
  static void restore() {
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

  // grpc-core is a dependency at run time only.
  private static <T> T create(String name, Class<T> type) {
    try {
      return Class.forName(name).asSubclass(type).getConstructor().newInstance();
    } catch (ReflectiveOperationException e) {
      throw new LinkageError(name + " could not be instantiated", e);
    }
  }
}
