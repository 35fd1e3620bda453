package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.holdfast.spring.starter.jpa.Model.Document;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import dev.holdfast.spring.starter.jpa.Model.Rate;
import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.PostLoad;
import jakarta.persistence.PreUpdate;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.logging.Level;
import java.util.logging.Logger;
import org.hibernate.annotations.TenantId;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.spi.SessionImplementor;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.dao.DataAccessException;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/**
 * Tests how locked methods refresh JPA entities with less common caches, pools, databases and JPA
 * providers.
 */
class RefreshSetupsTest {

  @Entity(name = "stock")
  static class Stock {
    @Id int id;
    @TenantId String tenant;
    int items;
  }

  static class OneTenant implements CurrentTenantIdentifierResolver<String> {
    @Override
    public String resolveCurrentTenantIdentifier() {
      return "acme";
    }

    @Override
    public boolean validateExistingCurrentSessions() {
      return false;
    }
  }

  @Test
  void multiTenantEntities_areRefreshed() {
    Map<String, Object> tenants = Map.of("hibernate.tenant_identifier_resolver", new OneTenant());
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, tenants, List.of(Stock.class))) {
      shop.execute("INSERT INTO stock (id, tenant, items) VALUES (1, 'acme', 0), (2, 'acme', 0)");
      shop.openView();
      Stock stock = shop.entities.find(Stock.class, 1);
      Stock deleted = shop.entities.find(Stock.class, 2);
      shop.execute("UPDATE stock SET items = 5", "DELETE FROM stock WHERE id = 2");
      shop.service.locked(() -> stock.items++);
      assertThat(shop.entities.contains(deleted)).isFalse();
      assertThat(shop.queryInt("SELECT items FROM stock")).isEqualTo(6);
    }
  }

  @Test
  void staleSecondLevelCache_isBypassedAndEvicted() {
    Map<String, Object> cache = Map.of("hibernate.cache.region.factory_class", new MapCache());
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, cache)) {
      shop.execute("INSERT INTO rate (dtype, id, cents) VALUES ('rate', 1, 1), ('rate', 2, 1)");
      shop.entities.find(Rate.class, 1);
      shop.entities.find(Rate.class, 2);
      shop.execute("UPDATE rate SET cents = 2", "DELETE FROM rate WHERE id = 2");
      shop.openView();
      Rate rate = shop.entities.find(Rate.class, 1);
      assertThat(rate.cents).as("from the cache").isEqualTo(1);
      assertThat(shop.entities.find(Rate.class, 2)).isNotNull();
      shop.service.locked(() -> assertThat(shop.entities.find(Rate.class, 2)).isNull());
      assertThat(rate.cents).isEqualTo(2);
      shop.closeView();
      assertThat(shop.entities.find(Rate.class, 1).cents).isEqualTo(2);
    }
  }

  @Test
  void sessionConfiguredToReleaseConnections_releasesAfterTheRefresh() {
    Map<String, Object> release =
        Map.of(
            "hibernate.connection.handling_mode",
            "DELAYED_ACQUISITION_AND_RELEASE_AFTER_TRANSACTION");
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, release)) {
      shop.execute("INSERT INTO wallet (id, balance) VALUES (1, 0)");
      shop.openView();
      Model.Wallet wallet = shop.entities.find(Model.Wallet.class, 1);
      for (int lines = 0; lines < 2; lines++) {
        shop.service.withoutTransaction(
            () -> assertThat(shop.pool.getHikariPoolMXBean().getActiveConnections()).isZero());
        assertThat(wallet.lines.size()).isEqualTo(lines);
        shop.execute("INSERT INTO line (wallet_id, amount) VALUES (1, 1)");
      }
    }
  }

  @Test
  void failedQuery_isTranslated_andLeavesTheSessionUsable() {
    try (Shop shop = Shop.inMemory()) {
      shop.execute("INSERT INTO owner (id, name) VALUES (1, 'cancelled')");
      shop.openView();
      Owner owner = shop.entities.find(Owner.class, 1);
      shop.execute(
          "ALTER TABLE owner RENAME TO moved",
          "CREATE VIEW owner AS SELECT id, SIGNAL('57014', name) name FROM moved");
      assertThatThrownBy(() -> shop.service.locked(() -> {}))
          .isInstanceOf(DataAccessException.class);
      shop.execute("DROP VIEW owner", "ALTER TABLE moved RENAME TO owner");
      shop.service.locked(() -> owner.name = "Ann");
      assertThat(shop.queryColumn("SELECT name FROM owner")).containsExactly("Ann");
    }
  }

  @Entity(name = "audited")
  static class Audited {
    @Id int id;
    int count;
    transient Runnable beforeUpdate = () -> {};
    transient Runnable afterLoad = () -> {};

    @PostLoad
    void loaded() {
      afterLoad.run();
    }

    @PreUpdate
    void notifyListener() {
      beforeUpdate.run();
    }
  }

  @Test
  void callFromAnEntityListener_runsAndLogsAWarning() {
    List<String> events = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.holdfast.spring.report.Reporter");
    logger.setLevel(Level.WARNING);
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Audited.class))) {
      logger.setFilter(record -> !events.add(record.getMessage()));
      shop.execute("INSERT INTO audited (id, count) VALUES (1, 0)");
      shop.transaction(() -> {
        Audited audited = shop.entities.find(Audited.class, 1);
        audited.beforeUpdate = () -> shop.service.withoutTransaction(() -> events.add("ran"));
        audited.count++;
      });
      assertThat(shop.queryInt("SELECT count FROM audited")).isEqualTo(1);
    } finally {
      logger.setFilter(null);
      logger.setLevel(null);
    }
    assertThat(events).endsWith("ran").filteredOn(it -> it.contains("entity listener")).hasSize(1);
  }

  @Test
  void applicationManagedEntityManagerInATransaction_isRefreshed() {
    try (Shop shop = Shop.inMemory()) {
      shop.execute("INSERT INTO owner (id, name) VALUES (1, 'a')");
      shop.pool.setMaximumPoolSize(2);
      try (EntityManager own = shop.factory.createEntityManager()) {
        Owner owner = own.find(Owner.class, 1);
        shop.execute("UPDATE owner SET name = 'b'");
        shop.transaction(() -> {
          own.joinTransaction();
          shop.service.locked(() -> owner.name += "c");
        });
      }
      assertThat(shop.queryColumn("SELECT name FROM owner")).containsExactly("bc");
    }
  }

  @Test
  void failureDuringTheMerge_leavesNoHalfMergedEntityToFlush() {
    try (Shop shop = new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Audited.class))) {
      shop.execute("INSERT INTO audited (id, count) VALUES (1, 0)");
      shop.openView();
      Audited audited = shop.entities.find(Audited.class, 1);
      audited.afterLoad =
          () -> {
            throw new IllegalStateException("listener failed");
          };
      shop.execute("UPDATE audited SET count = 5");
      assertThatThrownBy(() -> shop.service.locked(() -> audited.count++))
          .hasMessageContaining("listener failed");
      assertThat(shop.entities.contains(audited)).isFalse();
      assertThat(shop.queryInt("SELECT count FROM audited")).isEqualTo(5);
    }
  }

  @Test
  void hibernateThatLacksAMethod_failsTheCall() {
    Object incompatible =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {SessionImplementor.class},
            (proxy, method, args) ->
                switch (method.getName()) {
                  case "isOpen" -> true;
                  case "getDelegate" -> proxy;
                  default -> throw new NoSuchMethodError(method.getName());
                });
    try (Shop shop = Shop.inMemory()) {
      TransactionSynchronizationManager.bindResource(
          this, new EntityManagerHolder((EntityManager) incompatible));
      assertThatThrownBy(() -> shop.service.locked(() -> fail("the method ran")))
          .isInstanceOf(IllegalStateException.class)
          .hasMessageContaining("Hibernate 6.3 to 7");
    } finally {
      TransactionSynchronizationManager.unbindResourceIfPossible(this);
    }
  }

  @Test
  void otherJpaProvider_logsOneWarning() {
    Object nonHibernateEntityManager =
        Proxy.newProxyInstance(
            getClass().getClassLoader(),
            new Class<?>[] {EntityManager.class},
            (proxy, method, args) -> method.getName().equals("isOpen") ? true : proxy);
    List<String> events = new ArrayList<>();
    Logger logger = Logger.getLogger("dev.holdfast.spring.report.Reporter");
    // An earlier Boot application in this JVM may have turned the root logger off.
    logger.setLevel(Level.WARNING);
    try (Shop shop = Shop.inMemory()) {
      logger.setFilter(record -> !events.add(record.getLevel().getName()));
      TransactionSynchronizationManager.bindResource(
          this, new EntityManagerHolder((EntityManager) nonHibernateEntityManager));
      shop.service.locked(() -> events.add("ran"));
      shop.service.locked(() -> events.add("ran"));
    } finally {
      logger.setFilter(null);
      logger.setLevel(null);
      TransactionSynchronizationManager.unbindResourceIfPossible(this);
    }
    assertThat(events).containsExactly("WARNING", "ran", "ran");
  }

  @Test
  @Tag("slow")
  void largeObjectOnPostgres_isReadInATransaction() {
    try (DatabaseServer postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
        Shop shop = new Shop(postgres.jdbcUrl(), true, Map.of())) {
      Document document = new Document();
      document.text = "long";
      shop.openView();
      shop.transaction(() -> shop.entities.persist(document));
      shop.execute("UPDATE document SET readers = 1");
      shop.service.locked(() -> document.readers++);
      assertThat(shop.queryInt("SELECT readers FROM document")).isEqualTo(2);
    }
  }

  @Test
  @Tag("slow")
  void poolWithoutAutoCommit_refreshDoesNotReadAnOldSnapshot() {
    try (DatabaseServer mariadb = DatabaseServer.start(DatabaseProgram.MARIADB);
        Shop shop = new Shop(mariadb.jdbcUrl(), false, Map.of())) {
      shop.execute("INSERT INTO owner (id, name) VALUES (1, 'a')");
      shop.openView();
      Owner owner = shop.entities.find(Owner.class, 1);
      shop.execute("UPDATE owner SET name = 'b'");
      shop.service.locked(() -> owner.name += "c");
      assertThat(shop.queryColumn("SELECT name FROM owner")).containsExactly("bc");
    }
  }
}
