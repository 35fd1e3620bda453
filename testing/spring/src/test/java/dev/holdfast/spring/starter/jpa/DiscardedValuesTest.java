package dev.holdfast.spring.starter.jpa;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockLostException;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.Locks;
import jakarta.persistence.Access;
import jakarta.persistence.AccessType;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Entity;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OrderColumn;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Like {@link DiscardedChangesTest}, for mappings whose values are hard to compare. */
class DiscardedValuesTest {

  @Entity(name = "board")
  static class Board {
    @Id int id;
    transient List<String> notes = new ArrayList<>();

    @Convert(converter = Words.class)
    List<String> labels;

    @OneToMany(mappedBy = "board")
    @OrderColumn(name = "place")
    List<Task> tasks = new ArrayList<>();

    @Access(AccessType.PROPERTY)
    @ElementCollection
    List<String> getNotes() {
      return Collections.unmodifiableList(notes);
    }

    void setNotes(List<String> notes) {
      this.notes = notes;
    }
  }

  @Entity(name = "task")
  static class Task {
    @Id int id;
    @ManyToOne Board board;
  }

  @Entity(name = "vault")
  static class Vault {
    @Id int id;

    @Convert(converter = Salted.class)
    StringBuilder secret;
  }

  static class Words implements AttributeConverter<List<String>, String> {
    @Override
    public String convertToDatabaseColumn(List<String> words) {
      return words == null ? null : String.join(" ", words);
    }

    @Override
    public List<String> convertToEntityAttribute(String text) {
      return text == null
          ? null
          : text.isEmpty() ? new ArrayList<>() : List.of(text.split(" ", -1));
    }
  }

  /** As with encryption, equal values never have equal columns. */
  static class Salted implements AttributeConverter<StringBuilder, String> {
    @Override
    public String convertToDatabaseColumn(StringBuilder secret) {
      return secret + "/" + UUID.randomUUID();
    }

    @Override
    public StringBuilder convertToEntityAttribute(String text) {
      return new StringBuilder(text.substring(0, text.indexOf('/')));
    }
  }

  private final Shop shop =
      new Shop(Shop.inMemoryUrl(), true, Map.of(), List.of(Board.class, Task.class, Vault.class));

  @BeforeEach
  void openView() {
    shop.execute(
        "INSERT INTO board (id) VALUES (1)",
        "INSERT INTO task (id, board_id, place) VALUES (1, 1, 0), (2, 1, 1)",
        "INSERT INTO vault (id, secret) VALUES (1, 'old/')");
    shop.openView();
  }

  @AfterEach
  void close() {
    shop.close();
  }

  private Board board() {
    return shop.entities.find(Board.class, 1);
  }

  private void assertFails(Class<?> exception, Runnable work) {
    assertThatThrownBy(() -> shop.service.withoutTransaction(work)).isInstanceOf(exception);
    shop.transaction(() -> {});
  }

  @Test
  void collectionThatAGetterWraps_isNotLoaded_butItsChangeIsDiscarded() {
    assertThat(shop.statementsOf(() -> shop.service.withoutTransaction(this::board))).hasSize(1);
    shop.entities.clear();

    assertFails(LockedDeclarationException.class, () -> board().notes.add("new"));

    assertThat(shop.queryInt("SELECT count(*) FROM board_notes")).isZero();
  }

  @Test
  void newOrderOfAnInverseList_isDiscarded() {
    assertFails(LockedDeclarationException.class, () -> Collections.reverse(board().tasks));

    assertThat(shop.queryColumn("SELECT id FROM task ORDER BY place")).containsExactly("1", "2");
  }

  @Test
  void emptyListInPlaceOfNull_passes_andIsNotWritten() {
    shop.service.withoutTransaction(() -> board().labels = new ArrayList<>());
    shop.transaction(() -> {});

    assertThat(shop.queryColumn("SELECT labels FROM board")).containsOnlyNulls();
  }

  @Test
  void valueThatCannotBeCompared_passes_butIsDiscardedAfterALoss() {
    shop.service.withoutTransaction(() -> shop.entities.find(Vault.class, 1));
    shop.entities.clear();

    assertFails(
        LockLostException.class,
        () -> {
          shop.entities.find(Vault.class, 1).secret.append("er");
          shop.revoke(Locks.currentLease().orElseThrow());
        });

    assertThat(shop.queryColumn("SELECT secret FROM vault")).containsExactly("old/");
  }
}
