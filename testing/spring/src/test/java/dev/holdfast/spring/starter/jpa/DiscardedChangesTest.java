package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.starter.jpa.Model.Card;
import dev.holdfast.spring.starter.jpa.Model.Limits;
import dev.holdfast.spring.starter.jpa.Model.Line;
import dev.holdfast.spring.starter.jpa.Model.Note;
import dev.holdfast.spring.starter.jpa.Model.Options;
import dev.holdfast.spring.starter.jpa.Model.Owner;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

/** Which mappings' changes fail a locked call without a transaction, and what is stored later. */
class DiscardedChangesTest extends ShopFixture {

  enum Change {
    FIELD,
    EMBEDDABLE,
    RECORD,
    MUTABLE_VALUE,
    REFERENCE,
    CASCADED_ONE_TO_ONE,
    QUEUED_CHILD,
    QUEUED_CHILD_THEN_LOADED,
    ADDED_CHILD,
    CHANGED_CHILD,
    ORPHAN,
    MANY_TO_MANY,
    SET,
    MAP,
    LIST,
    REPLACED_COLLECTION,
    CHANGED_AND_REPLACED_COLLECTION,
    VERSIONED,
    CHILD_OF_VERSIONED,
    COLLECTION_IN_EMBEDDABLE
  }

  /** These cannot be reverted in place, so the context is cleared. */
  enum IrreversibleChange {
    ARRAY,
    PERSIST,
    REMOVE,
    REMOVE_REFERENCE
  }

  enum Harmless {
    READ_EVERYTHING,
    EQUAL_VALUES,
    CHANGED_BACK,
    REFILLED_BAG,
    SORTED_BAG,
    INVERSE_SIDE_OF_SAVED_CHILD,
    INVERSE_SIDE_OF_SAVED_ONE_TO_ONE,
    READ_ONLY_ENTITY,
    DETACHED_ENTITY
  }

  @BeforeEach
  void fillCollections() {
    shop.execute(
        "UPDATE wallet SET options = 'plain', fee = 1",
        "INSERT INTO line (id, wallet_id, amount) VALUES (1001, 1, 1), (1002, 1, 2)",
        "INSERT INTO wallet_tags (wallet_id, tags) VALUES (1, 'old')",
        "INSERT INTO wallet_quotas (wallet_id, quotas_key, quotas) VALUES (1, 'day', 1)",
        "INSERT INTO wallet_steps (wallet_id, steps_order, steps) VALUES (1, 0, 'a'), (1, 1, 'b')",
        "INSERT INTO wallet_digits (wallet_id, digits_order, digits) VALUES (1, 0, 4)",
        "UPDATE ledger SET email = 'shop@example.com'",
        "INSERT INTO ledger_phones (ledger_id, phones) VALUES (1, '1'), (1, '2')");
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private void make(Change change) {
    switch (change) {
      case FIELD -> wallet().balance++;
      case EMBEDDABLE -> wallet().address.city += "!";
      case RECORD -> wallet().limits = new Limits(wallet().limits.daily() + 1, 50);
      case MUTABLE_VALUE -> wallet().options.text += "!";
      case REFERENCE -> wallet().owner = owner(wallet().owner == owner(2) ? 3 : 2);
      case CASCADED_ONE_TO_ONE -> wallet().card = card();
      case QUEUED_CHILD -> wallet().add(3);
      case QUEUED_CHILD_THEN_LOADED -> assertThat(wallet().add(3)).isIn(wallet().lines);
      case ADDED_CHILD -> wallet().add(wallet().lines.size());
      case CHANGED_CHILD -> wallet().lines.get(0).amount--;
      case ORPHAN -> wallet().lines.remove(0).wallet = null;
      case MANY_TO_MANY -> wallet().guests.add(owner(wallet().guests.size() + 1));
      case SET -> wallet().tags.add("tag" + wallet().tags.size());
      case MAP -> wallet().quotas.merge("day", 1, Integer::sum);
      case LIST -> wallet().steps.add(0, "step" + wallet().steps.size());
      case REPLACED_COLLECTION -> wallet().tags = new HashSet<>(Set.of(wallet().tags + "!"));
      case CHANGED_AND_REPLACED_COLLECTION -> {
        wallet().steps.add("more");
        wallet().steps = new ArrayList<>(wallet().steps);
      }
      case VERSIONED -> ledger().total++;
      case CHILD_OF_VERSIONED -> {
        Note note = new Note();
        note.id = ledger().notes.size();
        ledger().notes.add(note);
      }
      case COLLECTION_IN_EMBEDDABLE -> ledger().contact.phones.remove(0);
    }
  }

  private void make(IrreversibleChange change) {
    switch (change) {
      case ARRAY -> wallet().digits[0]++;
      case PERSIST -> shop.readOnlyTransaction(() -> entities.persist(card()));
      case REMOVE -> shop.readOnlyTransaction(() -> entities.remove(entities.find(Owner.class, 3)));
      case REMOVE_REFERENCE -> shop.readOnlyTransaction(() -> entities.remove(owner(3)));
    }
  }

  private void run(Harmless work) {
    switch (work) {
      case READ_EVERYTHING ->
          assertThat(
                  List.of(wallet().lines, wallet().tags, wallet().steps, ledger().contact.phones))
              .noneMatch(it -> List.copyOf(it).isEmpty());
      case EQUAL_VALUES -> {
        wallet().fee = new BigDecimal("1.0000");
        wallet().options = new Options();
        wallet().options.text = "plain";
        wallet().limits = new Limits(5, 50);
        wallet().owner = entities.find(Owner.class, 1);
      }
      case CHANGED_BACK -> {
        ledger().total++;
        ledger().total--;
      }
      case REFILLED_BAG -> {
        List<String> phones = List.copyOf(ledger().contact.phones);
        ledger().contact.phones.clear();
        ledger().contact.phones.addAll(phones);
      }
      case SORTED_BAG -> Collections.reverse(wallet().lines);
      case INVERSE_SIDE_OF_SAVED_CHILD -> {
        Line line = new Line();
        line.wallet = wallet();
        shop.transaction(() -> entities.persist(line));
        wallet().lines.add(line);
      }
      case INVERSE_SIDE_OF_SAVED_ONE_TO_ONE -> {
        Card card = card();
        shop.transaction(() -> entities.persist(card));
        wallet().card = card;
      }
      case READ_ONLY_ENTITY ->
          entities.find(Owner.class, 3, Map.of("org.hibernate.readOnly", true)).name = "hidden";
      case DETACHED_ENTITY -> {
        Owner owner = entities.find(Owner.class, 3);
        entities.detach(owner);
        owner.name = "hidden";
      }
    }
  }

  private Owner owner(int id) {
    return entities.getReference(Owner.class, id);
  }

  private Card card() {
    Card card = new Card();
    card.id = wallet().card == null ? 1 : 2;
    card.wallet = wallet();
    return card;
  }

  /** All rows, without the generated ids of lines. */
  private Map<String, List<String>> rows() {
    return shop
        .queryColumn("SELECT table_name FROM information_schema.tables WHERE table_schema='PUBLIC'")
        .stream()
        .collect(Collectors.toMap(table -> table, this::rowsOf));
  }

  private List<String> rowsOf(String table) {
    String columns = table.equals("LINE") ? "wallet_id, amount" : "*";
    return shop.externalJdbc.queryForList("SELECT " + columns + " FROM " + table).stream()
        .map(Object::toString)
        .sorted()
        .toList();
  }

  private Map<String, List<String>> rowsAfterATransaction() {
    shop.transaction(() -> {});
    return rows();
  }

  private void assertFails(Runnable work) {
    assertThatThrownBy(() -> service.withoutTransaction(work))
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContaining("Service.withoutTransaction");
  }

  private void beginAgain() {
    reset();
    openView();
    fillCollections();
  }

  @ParameterizedTest
  @EnumSource
  void unsavedChange_isDiscarded_andARetryStoresItOnce(Change change) {
    shop.transaction(() -> make(change));
    var once = rows();
    beginAgain();
    var before = rows();

    assertFails(() -> make(change));

    assertThat(rowsAfterATransaction()).isEqualTo(before).isNotEqualTo(once);
    service.locked(() -> make(change));
    assertThat(rows()).isEqualTo(once);
  }

  /** Both changes are to one attribute. Hibernate cannot look into a replacement collection. */
  @ParameterizedTest
  @EnumSource(mode = EnumSource.Mode.EXCLUDE, names = "CHANGED_AND_REPLACED_COLLECTION")
  void changeFromBeforeTheLock_survives(Change change) {
    shop.transaction(() -> make(change));
    var once = rows();
    beginAgain();

    make(change);
    service.withoutTransaction(() -> run(Harmless.READ_EVERYTHING));
    assertFails(() -> make(change));

    assertThat(rowsAfterATransaction()).isEqualTo(once);
  }

  @ParameterizedTest
  @EnumSource
  void changeThatIsFlushedUnderTheLock_passes(Change change) {
    var before = rows();
    service.withoutTransaction(() -> {
      make(change);
      shop.transaction(() -> {});
    });
    assertThat(rows()).isNotEqualTo(before).isEqualTo(rowsAfterATransaction());
  }

  @ParameterizedTest
  @EnumSource
  void irreversibleChange_isDiscarded(IrreversibleChange change) {
    var before = rows();
    assertFails(() -> make(change));
    assertThat(rowsAfterATransaction()).isEqualTo(before);
  }

  @ParameterizedTest
  @EnumSource
  void workThatLeavesNothingToWrite_passes(Harmless work) {
    service.withoutTransaction(() -> run(work));
    assertThat(rows()).isEqualTo(rowsAfterATransaction());
  }

  @Test
  void updateStatement_whoseValueTheColumnRounds_passes() {
    Instant now = Instant.parse("2020-01-01T00:00:00.123456789Z");
    service.withoutTransaction(() -> {
      var wallet = wallet();
      shop.externalJdbc.update("UPDATE wallet SET touched = ?", now);
      wallet.touched = now;
    });
    assertThat(rows()).isEqualTo(rowsAfterATransaction());
  }

  @Test
  void innerLocksRefresh_isNoChangeOfTheOuterCall() {
    wallet().address.street = "Low";
    service.withoutTransaction(() -> {
      shop.execute("UPDATE wallet SET city = 'Bath'");
      service.programmaticWith("", _ -> {});
    });
    shop.transaction(() -> {});
    assertThat(shop.queryColumn("SELECT street || city FROM wallet")).containsExactly("LowBath");
  }

  /** Hibernate always finds a wallet with options dirty. */
  @Test
  void lockingAgainAfterACooldown_detachesNothing() throws InterruptedException {
    var lock = shop.getLock("cooldown");
    assertThat(lock.tryLock(0, 500, TimeUnit.MILLISECONDS)).isTrue();
    var lease = lock.currentLease().orElseThrow();
    var wallet = wallet();
    await().until(() -> !lease.isHeld());

    lock.lock();
    try {
      shop.transaction(() -> wallet.balance++);
    } finally {
      lock.unlock();
    }

    assertThat(shop.queryInt("SELECT balance FROM wallet")).isEqualTo(11);
  }

  @Test
  void changeToOneOfManyEntities_isDiscarded() {
    shop.execute("INSERT INTO owner (id, name) SELECT x, '' FROM SYSTEM_RANGE(4, 500)");
    var before = rows();
    assertFails(() ->
        entities.createQuery("from owner order by id", Owner.class).getResultList().get(499).name =
            "last");
    assertThat(rowsAfterATransaction()).isEqualTo(before);
  }

  /** Later calls do not reread a large context, so the row can have the new value by chance. */
  @Test
  void staleEntity_thatEqualsThePreviousHoldersRow_fails() {
    shop.execute("INSERT INTO owner (id, name) SELECT x, '' FROM SYSTEM_RANGE(4, 500)");
    entities.createQuery("from owner", Owner.class).getResultList();
    var wallet = wallet();
    service.withoutTransaction(() -> {});
    shop.execute("UPDATE wallet SET balance = balance + 1");

    assertFails(() -> wallet.balance++);
  }
}
