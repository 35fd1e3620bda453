package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.assertj.core.api.Assertions.fail;

import dev.holdfast.spring.starter.jpa.Model.Ledger;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import jakarta.persistence.EntityManager;
import java.util.List;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.TestInstance;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * A base class that inserts a few rows, and runs each test with an entity manager bound to its
 * thread, as Spring's open-in-view does for a controller.
 */
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
abstract class ShopFixture {

  Shop shop;
  Shop.Service service;
  EntityManager entities;

  @BeforeAll
  void start() {
    shop = Shop.inMemory();
    service = shop.service;
    entities = shop.entities;
  }

  @AfterAll
  void stop() {
    shop.close();
  }

  @BeforeEach
  void openView() {
    shop.execute(
        "INSERT INTO owner (id, name) VALUES (1, 'Ann'), (2, 'Bob'), (3, 'Cy')",
        "INSERT INTO wallet (id, balance, name, owner_id, street, city, daily, monthly)"
            + " VALUES (1, 10, 'main', 1, 'High', 'York', 5, 50)",
        "INSERT INTO ledger (id, version, total) VALUES (1, 0, 10)");
    shop.openView();
  }

  @AfterEach
  void reset() {
    shop.reset();
  }

  Wallet wallet() {
    return entities.find(Wallet.class, 1);
  }

  Ledger ledger() {
    return entities.find(Ledger.class, 1);
  }

  void assertRefused(String... messageParts) {
    List<String> sent =
        shop.statementsOf(() ->
            assertThatThrownBy(() -> service.locked(() -> fail("the method ran")))
                .isInstanceOf(OptimisticLockingFailureException.class)
                .hasMessageContaining("Service.locked(Runnable) was not run")
                .hasMessageContainingAll(messageParts));
    assertThat(sent).allMatch(sql -> sql.startsWith("select"));
  }

  /**
   * Runs {@code body} in a locked, transactional method, and asserts that Hibernate sends only
   * SELECT statements.
   */
  void lockedWithoutWrites(Runnable body) {
    assertThat(shop.statementsOf(() -> service.locked(body)))
        .allMatch(sql -> sql.startsWith("select"));
  }
}
