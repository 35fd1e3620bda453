package dev.holdfast.spring.starter.libraries;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assertions.assertAll;

import com.baomidou.dynamic.datasource.toolkit.DynamicDataSourceContextHolder;
import dev.holdfast.spring.starter.libraries.DynamicBank.Access;
import dev.holdfast.spring.starter.libraries.DynamicBank.Balances;
import dev.holdfast.testing.server.DatabaseProgram;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** A thread-local key routes reads to a lagging replica, on connections that are not read-only. */
@ExtendWith(SuiteServers.Resolver.class)
class DynamicReplicaTest {

  @Tag("slow")
  @ParameterizedTest(name = "{0} {1} read-only: {2}")
  @CsvSource({"POSTGRESQL, REDIS, true", "MARIADB, REDIS, false"})
  void deposits_readFromTheReplica_allCount(
      DatabaseProgram program, Store store, boolean readOnly, SuiteServers servers) {
    AccountDatabase database = new AccountDatabase(servers.primary(program), "account");
    long id = database.openAccount(0);
    Replica replica = servers.replica(program);
    replica.setReadOnly(readOnly);
    replica.catchUp(database);
    List<Map<String, Object>> ownWrites = replica.ownWrites();
    try (Deployment deployment = new Deployment(servers, database, store)) {
      DynamicBank bank =
          DynamicBank.start(
              deployment,
              Map.of("primary", database.url(), "replica", database.url(replica.server())));
      replica.catchUp(database);

      replica.lag();
      for (Access access : List.of(Access.JDBC_TEMPLATE, Access.MYBATIS, Access.JDBC_TEMPLATE)) {
        bank.fenced(
            access,
            id,
            balances -> {
              long balance = readFromReplica(balances, id);
              // The next call begins before this write has reached the replica.
              replica.lag();
              balances.write(id, balance + 1);
            });
      }
    }

    assertAll(
        () -> assertThat(database.balance(id)).as("the balance").isEqualTo(3),
        () -> replica.catchUp(database),
        () -> assertThat(replica.ownWrites()).as("writes to the replica").isEqualTo(ownWrites));
  }

  @Tag("full")
  @ParameterizedTest(name = "{0} {1} read-only: {2}")
  @CsvSource({
    "POSTGRESQL, SQL, true",
    "MARIADB, REDIS, true",
    "MARIADB, SQL, true",
    "MARIADB, SQL, false",
    "MYSQL, REDIS, true",
    "MYSQL, SQL, true",
    "MYSQL, SQL, false",
    "MYSQL, REDIS, false"
  })
  void deposits_onOtherSetups_allCount(
      DatabaseProgram program, Store store, boolean readOnly, SuiteServers servers) {
    deposits_readFromTheReplica_allCount(program, store, readOnly, servers);
  }

  private static long readFromReplica(Balances balances, long id) {
    DynamicDataSourceContextHolder.push("replica");
    try {
      return balances.read(id);
    } finally {
      DynamicDataSourceContextHolder.poll();
    }
  }
}
