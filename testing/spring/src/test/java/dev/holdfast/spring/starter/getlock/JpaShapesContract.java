package dev.holdfast.spring.starter.getlock;

import static dev.holdfast.spring.starter.getlock.Threads.onAnotherThread;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.util.List;
import java.util.function.Consumer;
import java.util.stream.IntStream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.dao.OptimisticLockingFailureException;

/** Adds the shapes in which a request's persistence context is older than its transaction. */
abstract class JpaShapesContract extends ShapesContract {

  /** Above the number that a request's second lock rereads at once. */
  private static final int MANY = 120;

  private List<String> others;

  JpaShapesContract(Database database) {
    super(database, Access.JPA);
  }

  @BeforeAll
  void addOtherProducts() {
    others = IntStream.range(0, MANY).mapToObj(i -> "other-" + i).toList();
    shop.transaction(() -> {
      for (String other : others) {
        ShopProduct product = new ShopProduct();
        product.id = other;
        shop.entities().persist(product);
      }
    });
  }

  @ParameterizedTest
  @EnumSource
  void afterAReadWithOpenInView(Order order) {
    assertStoresAll(() ->
        shop.openInView(() -> {
          shop.read(id);
          order.run(shop, id, () -> shop.sell(id));
        }));
  }

  @ParameterizedTest
  @EnumSource
  void twiceWithOpenInView_andManyEntities(Order order) {
    assertStoresAll(
        2,
        () ->
            shop.openInView(() -> {
              loadMany();
              order.run(shop, id, () -> shop.sell(id));
              order.run(shop, id, () -> shop.sell(id));
            }));
  }

  @ParameterizedTest
  @EnumSource
  void secondLockWithManyEntities_rereadsOneWhenItIsFound(Order order) {
    afterFirstLockAndARivalsSale(loaded ->
        order.run(
            shop,
            id,
            () -> {
              assertThat(loaded.sold).as("before its use, so the reread is deferred").isZero();
              shop.sell(id);
            }));
    assertThat(shop.stored(id)).isEqualTo(2);
    assertThat(warnings.lines()).isEmpty();
  }

  /** No event reports this use, so only the flush can notice it, possibly after the unlock. */
  @ParameterizedTest
  @EnumSource
  void secondLockWithManyEntities_refusesAStaleChangeThroughAnOldReference(Order order) {
    afterFirstLockAndARivalsSale(loaded ->
        assertThatThrownBy(() -> order.run(shop, id, () -> loaded.sold += 10))
            .isInstanceOf(OptimisticLockingFailureException.class));
    assertThat(shop.stored(id)).isEqualTo(1);
  }

  private void afterFirstLockAndARivalsSale(Consumer<ShopProduct> rest) {
    shop.openInView(() -> {
      loadMany();
      ShopProduct loaded = shop.entities().find(ShopProduct.class, id);
      shop.withLock("first", () -> {});
      onAnotherThread(() -> shop.transaction(() -> shop.sellUnderLock(id)));
      rest.accept(loaded);
    });
  }

  private void loadMany() {
    var query = shop.entities().createQuery("FROM product WHERE id IN :ids", ShopProduct.class);
    assertThat(query.setParameter("ids", others).getResultList()).hasSize(MANY);
    shop.read(id);
  }
}
