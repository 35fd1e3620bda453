package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.starter.jpa.Model.Line;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import dev.holdfast.spring.starter.jpa.Model.Place;
import dev.holdfast.spring.starter.jpa.Model.Seat;
import dev.holdfast.spring.starter.jpa.Model.Slot;
import dev.holdfast.spring.starter.jpa.Model.SlotId;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import java.util.List;
import java.util.function.Consumer;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.hibernate.stat.Statistics;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Tests repeated locked calls in a persistence context that is too large to reread each time, so
 * that entities are refreshed when the method uses them.
 */
@Tag("slow")
class LargeContextTest extends ShopFixture {

  private List<Owner> loadOwners(int count) {
    shop.execute("INSERT INTO owner (id, name) SELECT x, '' FROM SYSTEM_RANGE(4, " + count + ")");
    return entities.createQuery("from owner order by id", Owner.class).getResultList();
  }

  /** Makes the first call, which rereads everything, and lets another holder rename all owners. */
  private List<Owner> staleOwners() {
    List<Owner> owners = loadOwners(300);
    service.locked(() -> {});
    shop.execute("UPDATE owner SET name = 'theirs'");
    return owners;
  }

  private <T> void assertLinear(List<T> all, int rowsPerCall, Consumer<T> call) {
    Statistics statistics = entities.unwrap(Session.class).getSessionFactory().getStatistics();
    statistics.setStatisticsEnabled(true);
    statistics.clear();
    List<String> sent = shop.statementsOf(() -> all.forEach(call));
    assertThat(statistics.getEntityLoadCount())
        .as("rows read")
        .isLessThanOrEqualTo((rowsPerCall + 2L) * all.size());
    assertThat(sent.stream().filter(sql -> sql.startsWith("select")).count())
        .isLessThanOrEqualTo((long) rowsPerCall * all.size() + 10);
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  @Tag("full")
  void loopOver2000Entities_readsOneRowPerCall_andLosesNoUpdate(boolean byId) {
    assertLinear(
        loadOwners(2000),
        1,
        owner -> {
          if (owner.id % 1000 == 1) {
            shop.execute(
                "UPDATE owner SET name = 'theirs" + owner.id + "' WHERE id >= " + owner.id);
          }
          if (byId) {
            service.locked(() -> entities.find(Owner.class, owner.id).name += "+mine");
          } else {
            service.lockedWith(owner, it -> it.name += "+mine");
          }
        });
    assertThat(shop.queryColumn("SELECT DISTINCT name FROM owner"))
        .containsExactlyInAnyOrder("theirs1+mine", "theirs1001+mine");
  }

  @Test
  void loopOverALargeCollection_doesNotRereadTheCollection() {
    shop.execute("INSERT INTO line (wallet_id, amount) SELECT 1, 1 FROM SYSTEM_RANGE(1, 400)");
    List<Line> lines = List.copyOf(wallet().lines);
    // The line, its wallet, and the nearest of the wallet's other lines.
    assertLinear(lines, 105, line -> service.lockedWith(line, it -> it.wallet.balance++));
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(410);
  }

  @Test
  void associationsOfAnArgument_areRefreshed() {
    Wallet wallet = wallet();
    Hibernate.initialize(wallet.lines);
    staleOwners();
    shop.execute("INSERT INTO line (wallet_id, amount) VALUES (1, 3)");
    service.lockedWith(wallet, it -> assertThat(it.owner.name()).isEqualTo("theirs"));
    assertThat(wallet.amounts()).containsExactly(3);
    shop.execute("INSERT INTO line (wallet_id, amount) VALUES (1, 4)");
    service.lockedWith(wallet.lines, it -> assertThat(it).hasSize(2));
  }

  @Test
  void entitiesWithCompositeIds_areRefreshedWhenFound() {
    shop.execute(
        "INSERT INTO seat (hall, place, sold) VALUES (1, 2, 0)",
        "INSERT INTO slot (room, period, booked) VALUES (1, 2, 0)");
    Runnable addOne =
        () -> {
          entities.find(Seat.class, new Place(1, 2)).sold++;
          entities.find(Slot.class, new SlotId(1, 2)).booked++;
        };
    shop.transaction(addOne);
    staleOwners();
    shop.execute("UPDATE seat SET sold = 5", "UPDATE slot SET booked = 5");
    service.locked(addOne);
    assertThat(shop.queryInt("SELECT sold + booked FROM seat, slot")).isEqualTo(12);
  }

  @Test
  void queriedEntity_isRefreshed() {
    staleOwners();
    service.locked(() ->
        entities.createQuery("from owner where id = 9", Owner.class).getSingleResult().name +=
            "+mine");
    assertThat(shop.queryColumn("SELECT name FROM owner WHERE id = 9"))
        .containsExactly("theirs+mine");
  }

  @ParameterizedTest
  @ValueSource(booleans = {false, true})
  void staleEntityFromElsewhere_isRefusedWhenItIsWritten(boolean inCallersTransaction) {
    Owner owner = staleOwners().get(8);
    Runnable call = () -> service.locked(() -> owner.name += "+mine");
    assertThatThrownBy(inCallersTransaction ? () -> shop.transaction(call) : call::run)
        .isInstanceOf(OptimisticLockingFailureException.class);
    assertThat(shop.queryColumn("SELECT DISTINCT name FROM owner")).containsExactly("theirs");
  }

  @Test
  void currentEntityFromElsewhere_isWritten() {
    Wallet wallet = wallet();
    staleOwners();
    service.locked(() -> wallet.balance++);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(11);
  }

  @Test
  void afterTheCall_nothingIsReread() {
    staleOwners();
    shop.transaction(() -> service.locked(() -> {}));
    service.locked(() -> {});
    assertThat(shop.statementsOf(() -> shop.transaction(() -> entities.find(Owner.class, 9))))
        .isEmpty();
  }
}
