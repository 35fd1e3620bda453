package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.Id;
import jakarta.persistence.Version;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import org.hibernate.Hibernate;
import org.hibernate.annotations.SQLRestriction;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInstance;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Tests entities that cannot be reloaded as they were loaded, on PostgreSQL. A request must end the
 * same with and without a lock if nobody else wrote, and must not overwrite another holder.
 */
@Tag("slow")
@TestInstance(TestInstance.Lifecycle.PER_CLASS)
class TransparencyTest {

  /** Has no table. */
  @Entity(name = "summary")
  static class Summary {
    @Id int id;
    long total;
  }

  @Entity(name = "product")
  @SQLRestriction("not deleted")
  static class Product {
    @Id int id;
    int price;
    int stock;
    boolean deleted;
  }

  @Entity(name = "offer")
  static class Offer {
    @Id int id;
    @Version int version;
    int price;
  }

  /** Under row-level security. */
  @Entity(name = "invoice")
  static class Invoice {
    @Id int id;
    int tenant;
    int amount;
  }

  /** Only its collection is under row-level security. */
  @Entity(name = "folder")
  static class Folder {
    @Id int id;
    @ElementCollection Set<Integer> tenants = new HashSet<>();
  }

  enum Call {
    WITHOUT_LOCK,
    LOCKED,
    LOCKED_IN_A_TRANSACTION
  }

  private static final String DISCOUNTED =
      "SELECT id, price * 9 / 10 AS price, stock, deleted FROM product WHERE id = 1";

  /** Without the setting, the first policy hides all rows, and the second fails. */
  private static final List<String> POLICIES =
      List.of(
          "tenant::text = current_setting('app.tenant', true)",
          "tenant = current_setting('app.tenant')::int");

  private DatabaseServer postgres;
  private Shop shop;
  private EntityManager entities;

  @BeforeAll
  void start() {
    postgres = DatabaseServer.start(DatabaseProgram.POSTGRESQL);
    shop =
        new Shop(
            postgres.jdbcUrl(),
            true,
            Map.of(),
            List.of(Summary.class, Product.class, Offer.class, Invoice.class, Folder.class));
    entities = shop.entities;
    shop.execute(
        "DROP TABLE summary",
        "CREATE ROLE application",
        "GRANT ALL ON ALL TABLES IN SCHEMA public TO application",
        "ALTER TABLE invoice ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY tenant ON invoice USING (true)",
        "ALTER TABLE folder_tenants ENABLE ROW LEVEL SECURITY",
        "CREATE POLICY tenant ON folder_tenants"
            + " USING (tenants::text = current_setting('app.tenant', true))");
    // Policies do not apply to the owner. The pool keeps its only connection.
    shop.transaction(() -> entities.createNativeQuery("SET ROLE application").executeUpdate());
  }

  @AfterAll
  void stop() {
    try {
      shop.close();
    } finally {
      postgres.close();
    }
  }

  @BeforeEach
  void openView() {
    shop.execute(
        "TRUNCATE product, offer, invoice, folder, folder_tenants",
        "INSERT INTO product (id, price, stock, deleted) VALUES (1, 100, 5, false), (2, 50, 5, true)",
        "INSERT INTO offer (id, version, price) VALUES (1, 0, 100)",
        "INSERT INTO invoice (id, tenant, amount) VALUES (1, 7, 10)",
        "INSERT INTO folder (id) VALUES (1)",
        "INSERT INTO folder_tenants (folder_id, tenants) VALUES (1, 7)");
    shop.openView();
  }

  @AfterEach
  void closeView() {
    shop.closeView();
  }

  private <T> void call(Call call, T argument, Consumer<T> body) {
    switch (call) {
      case WITHOUT_LOCK -> shop.transaction(() -> body.accept(argument));
      case LOCKED -> shop.service.lockedWith(argument, body);
      case LOCKED_IN_A_TRANSACTION ->
          shop.transaction(() -> shop.service.lockedWith(argument, body));
    }
  }

  private <T> T query(String sql, Class<T> type) {
    return type.cast(entities.createNativeQuery(sql, type).getSingleResult());
  }

  private void setTenant() {
    entities.createNativeQuery("SELECT set_config('app.tenant', '7', true)").getSingleResult();
  }

  private <T> T findAsTenant(Class<T> type, Consumer<T> initializer) {
    List<T> found = new ArrayList<>();
    shop.transaction(() -> {
      setTenant();
      found.add(entities.find(type, 1));
      initializer.accept(found.get(0));
    });
    return found.get(0);
  }

  private Invoice invoiceUnder(String policy) {
    shop.closeView();
    shop.execute("ALTER POLICY tenant ON invoice USING (" + policy + ")");
    shop.openView();
    return findAsTenant(Invoice.class, it -> {});
  }

  private void addOne(Invoice invoice) {
    setTenant();
    invoice.amount++;
  }

  private String product(int id) {
    return shop.queryColumn(
            "SELECT concat_ws(' ', price, stock, deleted) FROM product WHERE id = " + id)
        .get(0);
  }

  @ParameterizedTest
  @EnumSource
  void entityWithoutATable_isLeftAsItIs(Call call) {
    Summary summary = query("SELECT 1 AS id, sum(price) AS total FROM product", Summary.class);
    call(call, summary, it -> entities.find(Product.class, 1).stock = (int) it.total);
    assertThat(product(1)).isEqualTo("100 150 f");
    assertThat(entities.contains(summary)).isTrue();
  }

  @ParameterizedTest
  @EnumSource(names = "WITHOUT_LOCK", mode = EnumSource.Mode.EXCLUDE)
  void streamedEntityWithoutATable_doesNotPreventTheRefreshOfOthers(Call call) {
    Product product = entities.find(Product.class, 1);
    shop.transaction(() -> {
      var query = entities.createNativeQuery("SELECT 1 AS id, 2 AS total", Summary.class);
      try (var rows = query.getResultStream()) {
        assertThat(rows.iterator().next()).isInstanceOf(Summary.class);
      }
    });
    shop.execute("UPDATE product SET stock = 8");
    call(call, product, it -> it.stock++);
    assertThat(product(1)).isEqualTo("100 9 f");
  }

  @ParameterizedTest
  @EnumSource
  void computedColumn_keepsItsValue(Call call) {
    Product product = query(DISCOUNTED, Product.class);
    call(call, product, it -> entities.find(Offer.class, 1).price = it.price);
    assertThat(product.price).isEqualTo(90);
    assertThat(shop.queryInt("SELECT price FROM offer")).isEqualTo(90);
    assertThat(product(1)).isEqualTo("100 5 f");
  }

  @Test
  void computedEntity_doesNotOverwriteAnotherHolder() {
    Product product = query(DISCOUNTED, Product.class);
    shop.execute("UPDATE product SET stock = 8");
    assertThatThrownBy(() -> call(Call.LOCKED, product, it -> it.stock--))
        .isInstanceOf(OptimisticLockingFailureException.class);
    assertThat(product(1)).isEqualTo("100 8 f");
  }

  @Test
  void computedEntityThatTheMethodChanges_isWrittenWithoutTheComputedValue() {
    call(Call.LOCKED, query(DISCOUNTED, Product.class), it -> it.stock--);
    assertThat(product(1)).isEqualTo("100 4 f");
  }

  @Test
  void computedEntityWithAVersion_isRefreshedOnlyIfThatHasChanged() {
    Offer offer = query("SELECT id, version, price / 2 AS price FROM offer", Offer.class);
    call(Call.LOCKED, offer, it -> assertThat(it.price).isEqualTo(50));
    shop.execute("UPDATE offer SET price = 200, version = 1");
    call(Call.LOCKED, offer, it -> it.price++);
    assertThat(shop.queryInt("SELECT price FROM offer")).isEqualTo(201);
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT * FROM product WHERE id = 1",
        "select p.* from public.product as p join offer o on o.id = p.id",
        "SELECT id, price,\n stock, \"deleted\"\nFROM \"product\" WHERE price > 50"
      })
  void nativeQueryOfPlainColumns_isRefreshed(String sql) {
    Product product = query(sql, Product.class);
    shop.execute("UPDATE product SET stock = 8");
    call(Call.LOCKED, product, it -> it.stock++);
    assertThat(product(1)).isEqualTo("100 9 f");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "SELECT id, 90 price, stock, deleted FROM product WHERE id = 1",
        "SELECT * FROM (" + DISCOUNTED + ") product",
        "WITH product AS (" + DISCOUNTED + ") SELECT * FROM product",
        "SELECT p.id, o.price, p.stock, p.deleted FROM product p JOIN offer o ON o.id = p.id",
        "SELECT id, price, stock, deleted FROM product WHERE false UNION " + DISCOUNTED
      })
  void otherNativeQuery_keepsItsValues(String sql) {
    shop.execute("UPDATE offer SET price = 90");
    call(Call.LOCKED, query(sql, Product.class), it -> assertThat(it.price).isEqualTo(90));
  }

  @ParameterizedTest
  @EnumSource
  void softDeletedEntity_isRestored(Call call) {
    Product product = query("SELECT * FROM product WHERE id = 2", Product.class);
    call(call, product, it -> it.deleted = false);
    assertThat(product(2)).isEqualTo("50 5 f");
  }

  @Test
  void entityThatAnotherHolderSoftDeleted_isRefusedAsAnArgument() {
    Product product = entities.find(Product.class, 1);
    shop.execute("UPDATE product SET deleted = true");
    assertThatThrownBy(() -> call(Call.LOCKED, product, it -> it.stock++))
        .isInstanceOf(OptimisticLockingFailureException.class);
    assertThat(product(1)).isEqualTo("100 5 t");
  }

  @ParameterizedTest
  @EnumSource
  void entityUnderRowLevelSecurity_isChangedByTheMethod(Call call) {
    POLICIES.forEach(policy -> call(call, invoiceUnder(policy), this::addOne));
    assertThat(shop.queryInt("SELECT amount FROM invoice")).isEqualTo(12);
  }

  @ParameterizedTest
  @EnumSource
  void entityUnderRowLevelSecurity_isChangedAfterTheCall(Call call) {
    for (String policy : POLICIES) {
      Invoice invoice = invoiceUnder(policy);
      call(call, "unrelated", it -> {});
      shop.transaction(() -> addOne(invoice));
    }
    assertThat(shop.queryInt("SELECT amount FROM invoice")).isEqualTo(12);
  }

  @ParameterizedTest
  @EnumSource(names = "WITHOUT_LOCK", mode = EnumSource.Mode.EXCLUDE)
  void entityUnderRowLevelSecurity_doesNotOverwriteAnotherHolder(Call call) {
    for (String policy : POLICIES) {
      Invoice invoice = invoiceUnder(policy);
      shop.execute("UPDATE invoice SET amount = amount + 10");
      assertThatThrownBy(() -> call(call, invoice, this::addOne))
          .isInstanceOf(OptimisticLockingFailureException.class);
    }
    assertThat(shop.queryInt("SELECT amount FROM invoice")).isEqualTo(30);
  }

  @Test
  void entityUnderRowLevelSecurity_isRefreshedWhenTheMethodFindsIt() {
    invoiceUnder(POLICIES.get(0));
    shop.execute("UPDATE invoice SET amount = 20");
    shop.service.locked(() -> {
      setTenant();
      entities.find(Invoice.class, 1).amount++;
    });
    assertThat(shop.queryInt("SELECT amount FROM invoice")).isEqualTo(21);
  }

  @ParameterizedTest
  @EnumSource
  void collectionUnderRowLevelSecurity_keepsItsElements(Call call) {
    Folder folder = findAsTenant(Folder.class, it -> Hibernate.initialize(it.tenants));
    call(call, folder, it -> assertThat(it.tenants).containsExactly(7));
  }
}
