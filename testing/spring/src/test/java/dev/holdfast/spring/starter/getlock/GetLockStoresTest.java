package dev.holdfast.spring.starter.getlock;

import static java.util.stream.Collectors.joining;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.testing.server.EtcdServer;
import dev.holdfast.testing.server.RedisServer;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.util.stream.Stream;
import org.junit.jupiter.api.Nested;
import org.junit.jupiter.api.Tag;

/** Runs the {@link StoreContract} on each store. */
@Tag("slow")
class GetLockStoresTest {

  @Nested
  class Redis extends StoreContract.WithQueues {
    @Override
    void startStore() {
      connect(closedLater(RedisServer.start()).uri());
    }
  }

  @Nested
  @Tag("full")
  class PlainRedis extends StoreContract.WithoutQueues {
    @Override
    void startStore() {
      connect(closedLater(RedisServer.start()).uri().replace("redis:", "redis-plain:"));
    }
  }

  @Nested
  class Redlock extends StoreContract.WithoutQueues {
    @Override
    void startStore() {
      connect(
          Stream.generate(() -> closedLater(RedisServer.start()))
              .limit(3)
              .map(it -> it.host() + ":" + it.port())
              .collect(joining(",", "redlock://", "?longestTtl=0s")));
    }
  }

  @Nested
  class Etcd extends StoreContract.WithQueues {
    @Override
    void startStore() {
      connect(closedLater(EtcdServer.start()).uri() + "?connectTimeout=30s");
    }
  }

  @Nested
  @Tag("full")
  class ZooKeeper extends StoreContract.WithQueues {
    @Override
    void startStore() {
      connect(closedLater(ZooKeeperNode.start()).uri() + "?connectTimeout=30s");
    }
  }

  @Nested
  @Tag("full")
  class SeparatePostgresql extends StoreContract.WithQueues {
    @Override
    void startStore() {
      connect(Database.POSTGRESQL.create() + "&createTables=true");
    }
  }

  @Nested
  @Tag("full")
  class SeparateMysql extends StoreContract.WithQueues {
    @Override
    void startStore() {
      connect(Database.MYSQL.create() + "&createTables=true");
    }
  }

  @Nested
  @Tag("full")
  class OwnPostgresql extends OwnDatabase {
    OwnPostgresql() {
      super(Database.POSTGRESQL);
    }
  }

  @Nested
  @Tag("full")
  class OwnMariadb extends OwnDatabase {
    OwnMariadb() {
      super(Database.MARIADB);
    }
  }

  @Nested
  class OwnMysql extends OwnDatabase {
    OwnMysql() {
      super(Database.MYSQL);
    }
  }

  /** The locks are beside the application's rows, but must stay out of its transactions. */
  abstract static class OwnDatabase extends StoreContract.WithQueues {
    private final Database database;

    OwnDatabase(Database database) {
      this.database = database;
    }

    @Override
    void startStore() {
      String url = database.create();
      connect(url, "holdfast.store=jdbc", url);
    }
  }
}
