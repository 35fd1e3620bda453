package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.starter.jpa.Model.Card;
import dev.holdfast.spring.starter.jpa.Model.Ledger;
import dev.holdfast.spring.starter.jpa.Model.Limits;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import dev.holdfast.spring.starter.jpa.Model.Place;
import dev.holdfast.spring.starter.jpa.Model.Rate;
import dev.holdfast.spring.starter.jpa.Model.Seat;
import dev.holdfast.spring.starter.jpa.Model.Slot;
import dev.holdfast.spring.starter.jpa.Model.SlotId;
import dev.holdfast.spring.starter.jpa.Model.SpecialRate;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import jakarta.persistence.LockModeType;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.junit.jupiter.api.Test;
import org.springframework.dao.OptimisticLockingFailureException;

/**
 * Tests how a locked method refreshes JPA entities that were loaded before the lock was acquired,
 * and then changed by the lock's previous holder. {@code shop.execute} simulates that holder on a
 * separate connection. "Refused" means that the call throws {@code
 * OptimisticLockingFailureException} without running the method.
 */
class EntityRefreshTest extends ShopFixture {

  @Test
  void entityLoadedBeforeTheLock_isRefreshedForTheMethod() {
    Wallet wallet = wallet();
    shop.execute("UPDATE wallet SET balance = 20");
    service.locked(() -> wallet().balance++);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(21);
    assertThat(wallet()).isSameAs(wallet);
    assertThat(wallet.doubled).as("derived by @PostLoad").isEqualTo(40);
    assertThat(wallet.owner.name()).as("loaded lazily in the view").isEqualTo("Ann");
  }

  @Test
  void argument_staysManaged() {
    Wallet wallet = wallet();
    shop.execute("UPDATE wallet SET balance = 20");
    service.lockedWith(wallet, it -> it.balance++);
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(21);
  }

  @Test
  void methodThatReturnsAStage_seesCurrentState() {
    Wallet wallet = wallet();
    shop.execute("UPDATE wallet SET balance = 20");
    service.stage(() -> assertThat(wallet.balance).isEqualTo(20)).toCompletableFuture().join();
  }

  @Test
  void refreshedEntities_areNotWrittenBack() {
    Wallet wallet = wallet();
    Ledger ledger = ledger();
    shop.execute(
        "UPDATE wallet SET balance = 20, owner_id = 2, city = 'Leeds', daily = 6",
        "UPDATE ledger SET total = 20, version = 1, email = 'a@example.org'");
    lockedWithoutWrites(() -> {});
    assertThat(wallet.address.city).isEqualTo("Leeds");
    assertThat(wallet.limits).isEqualTo(new Limits(6, 50));
    assertThat(wallet.owner).isSameAs(entities.find(Owner.class, 2));
    assertThat(ledger.contact.email).isEqualTo("a@example.org");
    assertThat(ledger.contact.phones).isEmpty();
  }

  @Test
  void changesToDifferentAttributes_areMergedAndNotFlushedEarly() {
    Wallet wallet = wallet();
    wallet.name = "renamed";
    wallet.address.street = "Low";
    wallet.limits = new Limits(5, 60);
    shop.execute("UPDATE wallet SET balance = 20, city = 'Leeds', daily = 6");
    assertThat(shop.statementsOf(() -> service.withoutTransaction(() -> {})))
        .allMatch(sql -> sql.startsWith("select"));
    service.locked(() -> wallet.balance++);
    assertThat(
            shop.queryColumn(
                "SELECT CONCAT_WS(' ', name, balance, street, city, daily, monthly) FROM wallet"))
        .containsExactly("renamed 21 Low Leeds 6 60");
  }

  @Test
  void changesToTheSameAttribute_areRefusedEvenIfEqual() {
    Wallet wallet = wallet();
    wallet.balance++;
    shop.execute("UPDATE wallet SET balance = balance + 1, name = 'theirs'");
    assertRefused("Wallet with id 1", "'balance'");
    assertThat(wallet.name).as("left as it was").isEqualTo("main");
  }

  @Test
  void changesToTheSamePartOfAnEmbeddable_areRefused() {
    wallet().address.city = "Hull";
    shop.execute("UPDATE wallet SET city = 'Leeds'");
    assertRefused("'address.city'");
  }

  @Test
  void embeddable_isRefreshedToAndFromNull() {
    Wallet wallet = wallet();
    shop.execute("UPDATE wallet SET street = NULL, city = NULL");
    lockedWithoutWrites(() -> assertThat(wallet.address).isNull());
    shop.execute("UPDATE wallet SET city = 'Hull'");
    service.locked(() -> wallet.address.street = "Low");
    assertThat(shop.queryColumn("SELECT street || city FROM wallet")).containsExactly("LowHull");
  }

  @Test
  void versionedEntity_getsTheNewVersion() {
    Ledger ledger = ledger();
    shop.execute("UPDATE ledger SET total = 20, version = 1");
    service.locked(() -> {
      assertThat(entities.getLockMode(ledger)).isNotEqualTo(LockModeType.PESSIMISTIC_WRITE);
      ledger.total++;
    });
    assertThat(shop.queryColumn("SELECT total || '/' || version FROM ledger"))
        .containsExactly("21/2");
  }

  @Test
  void changedVersionedEntity_isWrittenIfItsVersionIsUnchanged() {
    ledger().title = "mine";
    service.locked(() -> {});
    assertThat(shop.queryColumn("SELECT title || version FROM ledger")).containsExactly("mine1");
  }

  @Test
  void changedVersionedEntity_isRefusedIfItsVersionHasChanged() {
    ledger().title = "mine";
    shop.execute("UPDATE ledger SET total = 20, version = 1");
    assertRefused("Ledger with id 1", "at version 0", "has version 1");
  }

  @Test
  void optimisticallyLockedEntity_isRefusedIfItsVersionHasChanged() {
    shop.transaction(() -> {
      entities.find(Ledger.class, 1, LockModeType.OPTIMISTIC);
      shop.execute("UPDATE ledger SET version = 1");
      assertRefused("is locked optimistically");
      shop.execute("UPDATE ledger SET version = 0");
    });
  }

  @Test
  void deletedRow_isNotFoundAgain() {
    Wallet wallet = wallet();
    Hibernate.initialize(wallet.tags);
    Hibernate.initialize(wallet.owner);
    shop.execute("DELETE FROM wallet", "DELETE FROM owner");
    lockedWithoutWrites(() -> {
      assertThat(wallet()).isNull();
      assertThat(entities.find(Owner.class, 1)).isNull();
    });
  }

  @Test
  void deletedRow_isRefusedIfTheCallerChangedIt() {
    wallet().name = "renamed";
    shop.execute("DELETE FROM wallet");
    assertRefused("Wallet", "deleted");
  }

  @Test
  void deletedRow_isRefusedAsAnArgument() {
    Wallet wallet = wallet();
    shop.execute("DELETE FROM wallet");
    assertThatThrownBy(() -> service.lockedWith(List.of(wallet), it -> it.get(0).balance++))
        .isInstanceOf(OptimisticLockingFailureException.class)
        .hasMessageContaining("is an argument");
  }

  @Test
  void initializedProxy_isRefreshed_andUninitializedProxyStaysLazy() {
    Wallet initialized = entities.getReference(Wallet.class, 1);
    Hibernate.initialize(initialized);
    Owner untouched = entities.getReference(Owner.class, 2);
    shop.execute("UPDATE wallet SET balance = 20");
    service.locked(() -> assertThat(initialized.balance()).isEqualTo(20));
    assertThat(Hibernate.isInitialized(untouched)).isFalse();
  }

  @Test
  void inverseOneToOne_followsTheOwningSide() {
    Wallet wallet = wallet();
    shop.execute("INSERT INTO card (id, wallet_id, holder_id) VALUES (1, 1, 2)");
    lockedWithoutWrites(() -> assertThat(wallet.card.wallet).isSameAs(wallet));
    shop.execute("UPDATE card SET holder_id = 3");
    lockedWithoutWrites(() -> assertThat(Hibernate.isInitialized(wallet.card.holder)).isTrue());
    assertThat(wallet.card.holder.name()).isEqualTo("Cy");
    shop.execute("DELETE FROM card");
    lockedWithoutWrites(() -> assertThat(wallet.card).isNull());
  }

  @Test
  void inverseOneToOneSetByAnEarlierCall_isNotAConflict() {
    Wallet wallet = wallet();
    Card card = new Card();
    card.wallet = wallet;
    wallet.card = card;
    service.locked(() -> {});
    lockedWithoutWrites(() -> assertThat(wallet.card).isSameAs(card));
    assertThat(shop.queryInt("SELECT wallet_id FROM card")).isEqualTo(1);
  }

  @Test
  void readOnlyEntity_isRefreshedAndStaysReadOnly() {
    Ledger ledger = ledger();
    entities.unwrap(Session.class).setReadOnly(ledger, true);
    shop.execute("UPDATE ledger SET total = 20, version = 1");
    lockedWithoutWrites(() -> assertThat(ledger.total++).isEqualTo(20));
    assertThat(ledger.version).isEqualTo(1);
  }

  @Test
  void compositeIdsAndSubclasses_areRefreshed() {
    shop.execute(
        "INSERT INTO seat (hall, place, sold) VALUES (1, 2, 0), (2, 1, 0)",
        "INSERT INTO slot (room, period, booked) VALUES (1, 2, 0), (2, 1, 0)",
        "INSERT INTO rate (dtype, id, cents) VALUES ('rate', 1, 0), ('special', 2, 0)");
    Seat seat = entities.find(Seat.class, new Place(1, 2));
    Seat otherSeat = entities.find(Seat.class, new Place(2, 1));
    Slot slot = entities.find(Slot.class, new SlotId(1, 2));
    Slot otherSlot = entities.find(Slot.class, new SlotId(2, 1));
    Rate rate = entities.find(Rate.class, 1);
    SpecialRate special = (SpecialRate) entities.find(Rate.class, 2);
    shop.execute(
        "UPDATE seat SET sold = hall",
        "UPDATE slot SET booked = room + 2",
        "UPDATE rate SET cents = 5, discount = 6");
    lockedWithoutWrites(() -> {});
    assertThat(
            List.of(
                seat.sold,
                otherSeat.sold,
                slot.booked,
                otherSlot.booked,
                rate.cents,
                special.discount))
        .containsExactly(1, 2, 3, 4, 5, 6);
  }

  @Test
  void convertedValueWithoutEquals_isNotAConflict() {
    shop.execute("UPDATE wallet SET options = 'a'");
    Wallet wallet = wallet();
    service.locked(() -> {});
    shop.execute("UPDATE wallet SET options = 'b'");
    service.locked(() -> wallet.options.text += "c");
    assertThat(shop.queryColumn("SELECT options FROM wallet")).containsExactly("bc");
  }

  @Test
  void valueRoundedByItsColumn_isNotAConflict() {
    Wallet wallet = wallet();
    service.locked(() -> {
      wallet.touched = Instant.ofEpochSecond(1, 123_456_789);
      wallet.fee = new BigDecimal("1.005");
    });
    wallet.touched = Instant.ofEpochSecond(2);
    wallet.fee = new BigDecimal("2.00");
    service.locked(() -> {});
    assertThat(shop.queryColumn("SELECT fee FROM wallet")).containsExactly("2.00");
  }

  @Test
  void joinedTransaction_keepsItsPendingInsertAndDelete() {
    shop.closeView();
    shop.transaction(() -> {
      Wallet wallet = wallet();
      Owner added = new Owner();
      added.id = 4;
      entities.persist(added);
      wallet.owner = added;
      entities.remove(entities.find(Owner.class, 3));
      shop.execute("UPDATE wallet SET balance = 20");
      lockedWithoutWrites(() -> wallet.balance++);
    });
    assertThat(shop.queryColumn("SELECT id FROM owner")).containsExactlyInAnyOrder("1", "2", "4");
    assertThat(shop.queryColumn("SELECT balance || '/' || owner_id FROM wallet"))
        .containsExactly("21/4");
  }

  @Test
  void joinedTransaction_keepsItsFlushedChangesUncommitted() {
    shop.transaction(() -> {
      wallet().balance = 15;
      entities.flush();
      service.locked(() -> wallet().balance++);
      assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(10);
    });
    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(16);
  }

  @Test
  void joinedReadOnlyTransaction_seesCurrentState() {
    shop.closeView();
    shop.readOnlyTransaction(() -> {
      Ledger ledger = ledger();
      Hibernate.initialize(ledger.notes);
      shop.execute(
          "UPDATE ledger SET total = 20, version = 1",
          "INSERT INTO note (id, ledger_id) VALUES (1, 1)");
      lockedWithoutWrites(() -> assertThat(ledger.total).isEqualTo(20));
      assertThat(ledger.notes).hasSize(1);
    });
  }

  @Test
  void pendingDelete_isRefusedIfTheVersionHasChanged() {
    shop.transaction(() -> {
      entities.remove(ledger());
      shop.execute("UPDATE ledger SET version = 1");
      assertRefused("Ledger", "has version 1");
      entities.clear();
    });
  }
}
