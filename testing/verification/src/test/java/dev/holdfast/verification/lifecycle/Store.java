package dev.holdfast.verification.lifecycle;

import static java.util.stream.Collectors.joining;

import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.proxy.TcpProxy;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdCluster;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.util.List;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Each kind of store. */
public enum Store {
  REDIS,
  POSTGRESQL,
  MARIADB,
  ETCD,
  ZOOKEEPER,
  REDLOCK,
  PLAIN_REDIS,
  ETCD_CLUSTER,
  MYSQL;

  public Servers start() {
    return switch (this) {
      case REDIS -> redis("redis://", 1, "?");
      case REDLOCK -> redis("redlock://", 3, "?longestTtl=0s&");
      case PLAIN_REDIS -> redis("redis-plain://", 1, "?");
      case POSTGRESQL, MARIADB, MYSQL -> {
        DatabaseProgram program = DatabaseProgram.valueOf(name());
        Prerequisites.assume(program.isAvailable(), program + " is not installed");
        DatabaseServer server = DatabaseServer.start(program);
        String url = server.jdbcUrl() + "&createTables=true&";
        yield new Servers(
            List.of(server),
            Stream.of(server.port()),
            hosts -> url.replace("127.0.0.1:" + server.port(), hosts));
      }
      case ETCD -> {
        EtcdServer server = EtcdServer.start();
        yield new Servers(List.of(server), Stream.of(server.port()), Store::etcd);
      }
      case ETCD_CLUSTER -> {
        EtcdCluster cluster = EtcdCluster.start();
        yield new Servers(
            List.of(cluster), cluster.members().stream().map(EtcdServer::port), Store::etcd);
      }
      case ZOOKEEPER -> {
        ZooKeeperNode server = ZooKeeperNode.start("maxSessionTimeout=600000");
        yield new Servers(
            List.of(server), Stream.of(server.port()), hosts -> "zookeeper://" + hosts + "?");
      }
    };
  }

  private static String etcd(String hosts) {
    return "etcd://" + hosts + "?";
  }

  private static Servers redis(String scheme, int count, String query) {
    List<RedisServer> servers = Stream.generate(RedisServer::start).limit(count).toList();
    return new Servers(
        servers, servers.stream().map(RedisServer::port), hosts -> scheme + hosts + query);
  }

  /** The running servers of a store, each behind a proxy. */
  public static final class Servers implements AutoCloseable {

    private final List<? extends AutoCloseable> servers;
    private final List<Integer> ports;
    private final List<TcpProxy> proxies;
    private final UnaryOperator<String> addressOfHosts;

    private Servers(
        List<? extends AutoCloseable> servers,
        Stream<Integer> ports,
        UnaryOperator<String> addressOfHosts) {
      this.servers = servers;
      this.ports = ports.toList();
      this.proxies = this.ports.stream().map(port -> TcpProxy.ofBytes("127.0.0.1", port)).toList();
      this.addressOfHosts = addressOfHosts;
    }

    /** The same servers behind new proxies. Closing the result closes only these proxies. */
    public Servers withOwnProxies() {
      return new Servers(List.of(), ports.stream(), addressOfHosts);
    }

    /** The address through the proxies, with further options. */
    public String uri(String options) {
      String hosts =
          proxies.stream().map(proxy -> proxy.host() + ":" + proxy.port()).collect(joining(","));
      String defaults = options.contains("connectTimeout=") ? "" : "connectTimeout=30s&";
      return addressOfHosts.apply(hosts) + defaults + options;
    }

    public List<TcpProxy> proxies() {
      return proxies;
    }

    @Override
    public void close() {
      proxies.forEach(TcpProxy::close);
      for (AutoCloseable server : servers) {
        try {
          server.close();
        } catch (Exception failure) {
          throw new IllegalStateException("A server did not stop", failure);
        }
      }
    }
  }
}
