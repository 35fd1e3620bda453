package dev.holdfast.verification.start;

import static java.util.stream.Collectors.joining;

import dev.holdfast.LockClient;
import dev.holdfast.testing.Prerequisites;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisCluster;
import dev.holdfast.testing.server.RedisSentinel;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.TestCertificates;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** The running servers of a store. They have served a lock, and so answer at once. */
record WarmStore(String address, List<? extends AutoCloseable> running) implements AutoCloseable {

  enum Kind {
    REDIS,
    REDIS_TLS,
    SENTINEL,
    CLUSTER,
    REDLOCK,
    PLAIN,
    ETCD,
    ETCD_TLS,
    ZOOKEEPER,
    POSTGRESQL,
    MARIADB,
    MYSQL
  }

  static WarmStore start(Kind kind, Path folder) throws IOException, InterruptedException {
    WarmStore servers = startCold(kind, folder);
    String options =
        (servers.address.contains("?") ? "&" : "?")
            + "timeout=20s&connectTimeout=30s"
            + (servers.address.startsWith("jdbc:") ? "&createTables=true" : "");
    try (LockClient client = LockClient.builder(servers.address + options).connect()) {
      client.lock("warm-up").acquire().close();
    }
    return servers;
  }

  private static WarmStore startCold(Kind kind, Path folder) throws IOException {
    return switch (kind) {
      case REDIS -> redis("redis://", 1, "");
      case PLAIN -> redis("redis-plain://", 1, "");
      case REDLOCK -> redis("redlock://", 3, "?longestTtl=0s");
      case REDIS_TLS -> {
        TestCertificates certificates = TestCertificates.create(folder);
        RedisServer server = RedisServer.builder().tls(certificates).start();
        yield new WarmStore(
            "rediss://localhost:" + server.port() + "?ca=" + certificates.caCertificate(),
            List.of(server));
      }
      case SENTINEL -> {
        RedisSentinel sentinel = RedisSentinel.builder().start();
        yield new WarmStore(sentinel.uri(), List.of(sentinel));
      }
      case CLUSTER -> {
        RedisCluster cluster = RedisCluster.builder().replicas(0).start();
        yield new WarmStore(cluster.uri(), List.of(cluster));
      }
      case ETCD -> {
        EtcdServer server = EtcdServer.start();
        yield new WarmStore(server.uri(), List.of(server));
      }
      case ETCD_TLS -> {
        TestCertificates files = TestCertificates.create(folder);
        EtcdServer server = EtcdServer.start(files);
        String options =
            "?ca=%s&cert=%s&key=%s"
                .formatted(files.caCertificate(), files.clientCertificate(), files.clientKey());
        yield new WarmStore(server.uri() + options, List.of(server));
      }
      case ZOOKEEPER -> {
        ZooKeeperNode server = ZooKeeperNode.start("maxSessionTimeout=600000");
        yield new WarmStore(server.uri(), List.of(server));
      }
      case POSTGRESQL, MARIADB, MYSQL -> {
        DatabaseProgram program = DatabaseProgram.valueOf(kind.name());
        Prerequisites.assume(program.isAvailable(), program + " is not installed");
        DatabaseServer server = DatabaseServer.start(program);
        yield new WarmStore(server.jdbcUrl(), List.of(server));
      }
    };
  }

  private static WarmStore redis(String scheme, int count, String query) {
    List<RedisServer> servers = Stream.generate(RedisServer::start).limit(count).toList();
    String hosts =
        servers.stream().map(server -> server.host() + ":" + server.port()).collect(joining(","));
    return new WarmStore(scheme + hosts + query, servers);
  }

  @Override
  public void close() {
    for (AutoCloseable server : running) {
      try {
        server.close();
      } catch (Exception failure) {
        throw new IllegalStateException("A server did not stop", failure);
      }
    }
  }
}
