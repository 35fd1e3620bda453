package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.starter.jpa.Model.Card;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import java.util.List;
import org.hibernate.Hibernate;
import org.junit.jupiter.api.Test;

/**
 * Counts the SQL queries that a locked method needs to refresh the caller's JPA entities, and
 * covers the cases that need none.
 */
class RefreshCostTest extends ShopFixture {

  private List<String> queriesOfACall() {
    return shop.statementsOf(() -> service.withoutTransaction(() -> {}));
  }

  @Test
  void withoutLoadedEntities_needsNoQueryOrConnection() {
    entities.getReference(Wallet.class, 1);
    assertThat(queriesOfACall()).isEmpty();
    assertThat(shop.pool.getHikariPoolMXBean().getActiveConnections()).isZero();
    shop.closeView();
    assertThat(queriesOfACall()).isEmpty();
  }

  @Test
  void loopOverLoadedEntities_needsOneQueryPerCall() {
    shop.execute("INSERT INTO owner (id, name) SELECT x, '' FROM SYSTEM_RANGE(4, 50)");
    List<Owner> owners = entities.createQuery("from owner", Owner.class).getResultList();
    shop.execute("UPDATE owner SET name = 'theirs'");
    List<String> sent =
        shop.statementsOf(
            () -> owners.forEach(owner -> service.lockedWith(owner, it -> it.name += "+mine")));
    assertThat(sent).filteredOn(sql -> sql.startsWith("select")).hasSize(50);
    assertThat(sent).filteredOn(sql -> sql.startsWith("update")).hasSize(50);
    assertThat(shop.queryColumn("SELECT DISTINCT name FROM owner")).containsExactly("theirs+mine");
  }

  @Test
  void entitiesWithAssociations_needOneQueryPerTypeAndCollection() {
    shop.execute(
        "INSERT INTO owner (id) SELECT x FROM SYSTEM_RANGE(4, 40)",
        "INSERT INTO wallet (id, balance, owner_id) SELECT x, 0, x FROM SYSTEM_RANGE(2, 40)",
        "INSERT INTO card (id, wallet_id, holder_id) SELECT x, x, x FROM SYSTEM_RANGE(1, 20)",
        "INSERT INTO line (wallet_id, amount) SELECT x, x FROM SYSTEM_RANGE(1, 40)");
    entities.createQuery("from card", Card.class).getResultList();
    for (Wallet wallet : entities.createQuery("from wallet", Wallet.class).getResultList()) {
      Hibernate.initialize(wallet.lines);
      Hibernate.initialize(wallet.tags);
    }
    // One query for each of four entity types and two lazy collections, plus one for the eager
    // Wallet.digits array after each query that loads wallets.
    assertThat(queriesOfACall()).hasSizeLessThanOrEqualTo(8);
  }

  @Test
  void manyEntities_needOneQueryPerThousand() {
    shop.execute("INSERT INTO owner (id) SELECT x FROM SYSTEM_RANGE(4, 2001)");
    List<Owner> owners = entities.createQuery("from owner", Owner.class).getResultList();
    shop.execute("UPDATE owner SET name = 'theirs'");
    assertThat(queriesOfACall()).hasSize(3);
    assertThat(owners).extracting(Owner::name).containsOnly("theirs");
  }

  @Test
  void methodThatOptsOut_needsNoQuery() {
    wallet();
    assertThat(shop.statementsOf(service::withoutRefresh)).isEmpty();
  }

  @Test
  void reentrantCall_needsNoQuery_butAnotherLockDoes() {
    service.locked(() -> {
      entities.find(Owner.class, 1);
      assertThat(shop.statementsOf(() -> service.locked(() -> {}))).isEmpty();
      assertThat(queriesOfACall()).hasSize(1);
    });
  }

  @Test
  void methodThatSuspendsTransaction_needsNoQuery() {
    shop.pool.setMaximumPoolSize(2);
    try {
      shop.transaction(() -> {
        entities.find(Owner.class, 1);
        assertThat(shop.statementsOf(() -> service.requiresNew(() -> {}))).isEmpty();
        assertThat(shop.statementsOf(() -> service.notSupported(() -> {}))).isEmpty();
      });
    } finally {
      shop.pool.setMaximumPoolSize(1);
      shop.pool.getHikariPoolMXBean().softEvictConnections();
    }
  }

  @Test
  void requiresNewWithoutOuterTransaction_refreshesTheOpenInViewContext() {
    wallet();
    shop.execute("UPDATE wallet SET balance = 20");
    service.requiresNew(() -> wallet().balance++);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(21);
  }
}
