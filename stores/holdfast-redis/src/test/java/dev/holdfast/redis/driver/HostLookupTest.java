package dev.holdfast.redis.driver;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.Endpoint;
import dev.holdfast.store.support.ClientThreads;
import dev.holdfast.tck.time.VirtualTime;
import io.lettuce.core.resource.ClientResources;
import io.netty.resolver.AddressResolver;
import io.netty.resolver.AddressResolverGroup;
import io.netty.resolver.InetNameResolver;
import io.netty.util.concurrent.EventExecutor;
import io.netty.util.concurrent.Promise;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

class HostLookupTest {

  /** Stands for a DNS client whose servers do not know the name. */
  private static final class EmptyDns extends AddressResolverGroup<InetSocketAddress> {
    @Override
    protected AddressResolver<InetSocketAddress> newResolver(EventExecutor executor) {
      return new InetNameResolver(executor) {
        @Override
        protected void doResolve(String host, Promise<InetAddress> result) {
          var _ = result.tryFailure(new UnknownHostException(host));
        }

        @Override
        protected void doResolveAll(String host, Promise<List<InetAddress>> result) {
          var _ = result.tryFailure(new UnknownHostException(host));
        }
      }.asAddressResolver();
    }
  }

  @Test
  void nameThatOnlyTheJvmKnows_isResolved() throws Exception {
    var resources = ClientResources.builder().addressResolverGroup(new EmptyDns()).build();
    HostLookup lookup = new HostLookup(resources, new VirtualTime(), new ClientThreads());
    try {
      var found = lookup.addresses(new Endpoint("localhost", 6379), Duration.ofSeconds(60));

      assertThat(found.get(60, SECONDS))
          .isNotEmpty()
          .allMatch(it -> it.getAddress().isLoopbackAddress());
    } finally {
      lookup.close();
      assertThat(resources.shutdown(0, 60, SECONDS).await(60, SECONDS)).isTrue();
    }
  }
}
