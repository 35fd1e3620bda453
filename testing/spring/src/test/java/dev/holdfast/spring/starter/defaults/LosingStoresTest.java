package dev.holdfast.spring.starter.defaults;

import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RawRedis;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.util.ArrayList;
import java.util.Iterator;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.zookeeper.ZooKeeper;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A store loses a lock just after its acquisition, and does not tell the holder. */
@Tag("slow")
class LosingStoresTest {

  private record Store(String url, Consumer<String> lose) {}

  private final List<AutoCloseable> resources = new ArrayList<>();

  @AfterEach
  void stop() throws Exception {
    Shop.closeAll(resources.reversed().toArray(AutoCloseable[]::new));
  }

  @ParameterizedTest
  @CsvSource({
    "redis, ''",
    "redis, ?layout=redisson",
    "redis-plain, ''",
    "redlock, ?longestTtl=0s",
    "POSTGRESQL, &createTables=true",
    "MARIADB, &createTables=true",
    "MYSQL, &createTables=true",
    "etcd, ?connectTimeout=30s",
    "etcd, ?connectTimeout=30s&layout=concurrency",
    "zookeeper, ?connectTimeout=30s",
    "zookeeper, ?connectTimeout=30s&layout=curator"
  })
  @CiCases({"redis", "redis-plain", "redlock", "POSTGRESQL", "etcd", "zookeeper"})
  void saleCommits_unlessItsLockIsLostBeforeTheCommit(String kind, String options)
      throws Exception {
    Store store = start(kind);
    String url = Database.POSTGRESQL.create();
    Shop shop = own(Shops.start(url, Access.JDBC, store.url + options, List.of(Shops.Spy.class)));
    Shop rival = own(Shops.start(url, Access.JDBC, store.url + options, List.of()));

    Iterator<Form> forms = Form.BLOCKING.iterator();
    for (Sale sale : List.of(Sale.TRANSACTION, Sale.AUTO_COMMIT, Sale.IN_CALLER)) {
      Form form = forms.next();
      String undisturbed = shop.newProduct();
      sale.run(shop, undisturbed, work -> form.run(shop, undisturbed, work));
      assertThat(shop.stored(undisturbed)).isEqualTo(1);

      for (Stall stall : Stall.values()) {
        String id = shop.newProduct();
        LostUpdatesTest.overtake(
            shop, rival, id, sale, stall, work -> form.runNamed(shop, id, work), store.lose);
      }
    }
  }

  private Store start(String kind) throws Exception {
    return switch (kind) {
      case "redis", "redis-plain", "redlock" -> {
        var servers =
            Stream.generate(() -> own(RedisServer.start()))
                .limit(kind.equals("redlock") ? 3 : 1)
                .toList();
        yield new Store(
            servers.stream()
                .map(it -> it.host() + ":" + it.port())
                .collect(joining(",", kind + "://", "")),
            name -> servers.forEach(it -> deleteKeys(it, name)));
      }
      case "etcd" -> {
        EtcdServer etcd = own(EtcdServer.start());
        yield new Store(
            etcd.uri(),
            name ->
                etcd.raw().keys("").stream()
                    .filter(it -> it.key().contains(name))
                    .forEach(it -> etcd.raw().delete(it.key())));
      }
      case "zookeeper" -> {
        ZooKeeperNode node = own(ZooKeeperNode.start());
        ZooKeeper client = own(node.client());
        yield new Store(
            node.uri(),
            name ->
                Shop.run(() -> {
                  for (String path : node.command("dump").split("\\s+", -1)) {
                    if (path.contains(name)) {
                      client.delete(path, -1);
                    }
                  }
                }));
      }
      default -> {
        String url = Database.valueOf(kind).create();
        yield new Store(url, _ -> Database.jdbc(url).update("DELETE FROM holdfast_resource"));
      }
    };
  }

  static void deleteKeys(RedisServer redis, String name) {
    try (RawRedis raw = redis.raw()) {
      for (Object key : (List<?>) raw.command("KEYS", "*" + name + "*")) {
        raw.command("DEL", (String) key);
      }
    }
  }

  private <T extends AutoCloseable> T own(T resource) {
    resources.add(resource);
    return resource;
  }
}
