package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spring.starter.jpa.Model.Ledger;
import dev.holdfast.spring.starter.jpa.Model.Line;
import dev.holdfast.spring.starter.jpa.Model.Note;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import dev.holdfast.spring.starter.jpa.Model.Wallet;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hibernate.Hibernate;
import org.hibernate.Session;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/**
 * Tests how a locked method refreshes JPA collections that were loaded before the lock was
 * acquired, and then changed by the lock's previous holder. {@code shop.execute} simulates that
 * holder on a separate connection.
 */
@Tag("slow")
class CollectionRefreshTest extends ShopFixture {

  private static final String ADD_LINE = "INSERT INTO line (wallet_id, amount) VALUES (1, 3)";
  private static final String ADD_TAG =
      "INSERT INTO wallet_tags (wallet_id, tags) VALUES (1, 'theirs')";

  @BeforeEach
  void fill() {
    shop.execute(
        "INSERT INTO line (wallet_id, amount) VALUES (1, 1), (1, 2)",
        "INSERT INTO wallet_tags (wallet_id, tags) VALUES (1, 'a'), (1, 'b')",
        "INSERT INTO wallet_quotas (wallet_id, quotas_key, quotas) VALUES (1, 'a', 1), (1, 'b', 1)",
        "INSERT INTO wallet_steps (wallet_id, steps_order, steps) VALUES (1, 0, 'a')",
        "INSERT INTO wallet_digits (wallet_id, digits_order, digits) VALUES (1, 0, 7)",
        "INSERT INTO wallet_owner (wallet_id, guests_id) VALUES (1, 1)",
        "INSERT INTO note (id, ledger_id, text) VALUES (1, 1, 'first')");
  }

  private Wallet loadedWallet() {
    Wallet wallet = wallet();
    List.of(wallet.lines, wallet.tags, wallet.quotas, wallet.steps, wallet.guests)
        .forEach(Hibernate::initialize);
    return wallet;
  }

  private List<String> amounts() {
    return shop.queryColumn("SELECT amount FROM line ORDER BY amount");
  }

  @Test
  void everyKindOfCollection_isRefreshedAndNotWrittenBack() {
    Wallet wallet = loadedWallet();
    shop.execute(
        ADD_LINE,
        "DELETE FROM line WHERE amount = 1",
        ADD_TAG,
        "UPDATE wallet_quotas SET quotas = 2 WHERE quotas_key = 'a'",
        "INSERT INTO wallet_steps (wallet_id, steps_order, steps) VALUES (1, 1, 'b')",
        "INSERT INTO wallet_digits (wallet_id, digits_order, digits) VALUES (1, 1, 8)",
        "UPDATE wallet_owner SET guests_id = 2");
    lockedWithoutWrites(() -> {});
    shop.closeView();
    assertThat(wallet.amounts()).containsExactly(2, 3);
    assertThat(wallet.tags).containsExactlyInAnyOrder("a", "b", "theirs");
    assertThat(wallet.quotas).isEqualTo(Map.of("a", 2, "b", 1));
    assertThat(wallet.steps).containsExactly("a", "b");
    assertThat(wallet.digits).containsExactly(7, 8);
    assertThat(wallet.guests).extracting(Owner::name).containsExactly("Bob");
  }

  @Test
  void refreshedCollections_areWrittenWhenTheMethodChangesThem() {
    Wallet wallet = loadedWallet();
    shop.execute(ADD_LINE, ADD_TAG);
    service.locked(() -> {
      wallet.lines.removeIf(line -> line.amount == 3);
      wallet.add(4);
      wallet.tags.remove("theirs");
    });
    assertThat(amounts()).containsExactly("1", "2", "4");
    assertThat(shop.queryColumn("SELECT tags FROM wallet_tags"))
        .containsExactlyInAnyOrder("a", "b");
  }

  @Test
  void unchangedCollections_keepTheirInstances_andLazyOnesStayLazy() {
    Wallet wallet = wallet();
    List<Line> lines = wallet.lines;
    Hibernate.initialize(lines);
    shop.execute("UPDATE wallet SET balance = 20", ADD_TAG);
    lockedWithoutWrites(() -> {});
    assertThat(wallet.lines).isSameAs(lines);
    assertThat(Hibernate.isInitialized(wallet.tags)).isFalse();
    assertThat(wallet.tags).contains("theirs");
  }

  @Test
  void cachedSizeOfALazyCollection_isDropped() {
    Wallet wallet = wallet();
    assertThat(Hibernate.size(wallet.tags)).isEqualTo(2);
    shop.execute(ADD_TAG);
    service.locked(() -> assertThat(Hibernate.size(wallet.tags)).isEqualTo(3));
  }

  @Test
  void orderedCollection_isSortedAgain() {
    Wallet wallet = loadedWallet();
    shop.execute("UPDATE line SET amount = 5 WHERE amount = 1");
    lockedWithoutWrites(() -> assertThat(wallet.amounts()).containsExactly(2, 5));
  }

  @Test
  void callerThatIteratesOverACollection_isNotDisturbed() {
    Wallet wallet = wallet();
    for (Line line : wallet.lines) {
      shop.execute(ADD_LINE);
      service.lockedWith(line, it -> it.amount += 10);
    }
    assertThat(amounts()).containsExactly("3", "3", "11", "12");
  }

  @Test
  void collectionThatIsAnArgument_isRefilled() {
    Wallet wallet = loadedWallet();
    wallet.add(4);
    shop.execute(ADD_LINE, "UPDATE wallet_quotas SET quotas = 2");
    service.lockedWith(
        List.of(wallet.lines, wallet.quotas),
        both -> {
          assertThat(both.get(1)).isEqualTo(Map.of("a", 2, "b", 2));
          ((List<?>) both.get(0)).remove(2);
        });
    assertThat(amounts()).containsExactly("1", "2", "4");
  }

  @Test
  void newChangedAndRemovedChildren_areMergedWithThoseOfThePreviousHolder() {
    Wallet wallet = loadedWallet();
    wallet.add(4);
    wallet.lines.get(1).amount = 20;
    wallet.lines.remove(0);
    shop.execute(ADD_LINE, "UPDATE wallet SET balance = 20");
    service.locked(() -> assertThat(wallet.amounts()).containsExactlyInAnyOrder(3, 4, 20));
    assertThat(amounts()).containsExactly("3", "4", "20");
  }

  @Test
  void childRemovedByBothSides_isNotAConflict() {
    loadedWallet().lines.remove(0);
    shop.execute("DELETE FROM line WHERE amount = 1");
    lockedWithoutWrites(() -> {});
    assertThat(amounts()).containsExactly("2");
  }

  @Test
  void childAddedToALazyCollection_isKept() {
    Wallet wallet = wallet();
    wallet.add(4);
    shop.execute(ADD_LINE);
    service.locked(() -> assertThat(wallet.amounts()).containsExactly(1, 2, 3, 4));
    assertThat(amounts()).containsExactly("1", "2", "3", "4");
  }

  @Test
  void childAddedBeforeItsCollectionWasInitialized_isKept() {
    Wallet wallet = wallet();
    wallet.add(4);
    Hibernate.initialize(wallet.lines);
    service.withoutTransaction(() -> assertThat(wallet.amounts()).containsExactly(1, 2, 4));
    shop.execute(ADD_LINE);
    service.locked(() -> assertThat(wallet.amounts()).containsExactly(1, 2, 3, 4));
    assertThat(amounts()).containsExactly("1", "2", "3", "4");
  }

  @Test
  void childMovedFromDeletedParent_staysManaged() {
    Line line = loadedWallet().lines.get(0);
    line.amount = 9;
    shop.execute(
        "INSERT INTO wallet (id, balance) VALUES (2, 0)",
        "UPDATE line SET wallet_id = 2",
        "SET REFERENTIAL_INTEGRITY FALSE",
        "DELETE FROM wallet WHERE id = 1",
        "SET REFERENTIAL_INTEGRITY TRUE");
    service.locked(() -> assertThat(line.wallet.id).isEqualTo(2));
    assertThat(shop.queryColumn("SELECT amount FROM line WHERE wallet_id = 2"))
        .containsExactlyInAnyOrder("2", "9");
  }

  @Test
  void differentElementsAndKeys_areMerged() {
    Wallet wallet = loadedWallet();
    wallet.tags.add("mine");
    wallet.tags.remove("a");
    wallet.quotas.put("a", 5);
    shop.execute(ADD_TAG, "UPDATE wallet_quotas SET quotas = 2 WHERE quotas_key = 'b'");
    service.locked(() -> {});
    assertThat(shop.queryColumn("SELECT tags FROM wallet_tags"))
        .containsExactlyInAnyOrder("b", "mine", "theirs");
    assertThat(shop.queryColumn("SELECT quotas_key || quotas FROM wallet_quotas"))
        .containsExactlyInAnyOrder("a5", "b2");
  }

  @Test
  void changesToTheSameKey_areRefused() {
    loadedWallet().quotas.put("a", 2);
    shop.execute("UPDATE wallet_quotas SET quotas = 2 WHERE quotas_key = 'a'");
    assertRefused("Wallet", "'quotas'");
  }

  @Test
  void changesToAnIndexedList_areRefused() {
    loadedWallet().steps.add("mine");
    shop.execute("INSERT INTO wallet_steps (wallet_id, steps_order, steps) VALUES (1, 1, 'b')");
    assertRefused("'steps'");
  }

  @Test
  void replacedCollection_isRefusedOnlyIfItsRowsHaveChanged() {
    loadedWallet().tags = new HashSet<>(Set.of("mine"));
    shop.execute(ADD_TAG);
    assertRefused("'tags'");
    shop.execute("DELETE FROM wallet_tags WHERE tags = 'theirs'");
    service.locked(() -> {});
    assertThat(shop.queryColumn("SELECT tags FROM wallet_tags")).containsExactly("mine");
  }

  @Test
  void collectionsOfAVersionedEntity_areRefreshedWithoutIncrementingItsVersion() {
    shop.execute("UPDATE ledger SET email = 'a@example.org'");
    Ledger ledger = ledger();
    Hibernate.initialize(ledger.notes);
    Hibernate.initialize(ledger.contact.phones);
    shop.execute(
        "UPDATE ledger SET version = 1, email = 'b@example.org'",
        "UPDATE note SET text = 'edited'",
        "INSERT INTO note (id, ledger_id, text) VALUES (2, 1, 'second')",
        "INSERT INTO ledger_phones (ledger_id, phones) VALUES (1, '555')");
    lockedWithoutWrites(() -> {});
    assertThat(ledger.notes).extracting(it -> it.text).containsOnly("edited", "second");
    assertThat(ledger.contact.phones).containsExactly("555");
    service.locked(() -> ledger.contact.phones.add("556"));
    assertThat(shop.queryColumn("SELECT phones FROM ledger_phones")).containsOnly("555", "556");
  }

  @Test
  void changedCollectionOfAVersionedEntity_isRefusedIfTheVersionHasChanged() {
    Note note = new Note();
    note.id = 2;
    ledger().notes.add(note);
    shop.execute("UPDATE ledger SET version = 1");
    assertRefused("Ledger", "has version 1");
  }

  @Test
  void enabledFilter_appliesToCollectionsButDoesNotDeleteEntities() {
    Wallet wallet = wallet();
    entities.unwrap(Session.class).enableFilter("atLeast").setParameter("least", 2);
    List<Line> lines = wallet.lines;
    assertThat(lines).hasSize(1);
    shop.execute("UPDATE wallet SET balance = 0");
    lockedWithoutWrites(() -> assertThat(entities.contains(wallet)).isTrue());
    assertThat(wallet.balance).isZero();
    assertThat(wallet.lines).isSameAs(lines);
    shop.execute(ADD_LINE);
    lockedWithoutWrites(() -> assertThat(wallet.amounts()).containsExactly(2, 3));
  }
}
