package dev.holdfast.spring.starter.jpa;

import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Cacheable;
import jakarta.persistence.CascadeType;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.ElementCollection;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.EmbeddedId;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.IdClass;
import jakarta.persistence.JoinColumn;
import jakarta.persistence.Lob;
import jakarta.persistence.ManyToMany;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.OneToOne;
import jakarta.persistence.OrderBy;
import jakarta.persistence.OrderColumn;
import jakarta.persistence.PostLoad;
import jakarta.persistence.Version;
import java.io.Serializable;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.hibernate.annotations.Filter;
import org.hibernate.annotations.FilterDef;
import org.hibernate.annotations.ParamDef;

/** JPA entities for the entity refresh tests, covering many kinds of mappings. */
final class Model {

  static final List<Class<?>> TYPES =
      List.of(
          Wallet.class,
          Line.class,
          Owner.class,
          Card.class,
          Ledger.class,
          Note.class,
          Seat.class,
          Slot.class,
          Rate.class,
          SpecialRate.class,
          Document.class);

  private Model() {}

  @Entity(name = "wallet")
  @FilterDef(name = "atLeast", parameters = @ParamDef(name = "least", type = Integer.class))
  @Filter(name = "atLeast", condition = "balance >= :least")
  static class Wallet {
    @Id int id;
    int balance;
    String name;
    Instant touched;

    @Column(precision = 10, scale = 2)
    BigDecimal fee;

    @Convert(converter = OptionsConverter.class)
    Options options;

    @Embedded Address address;
    @Embedded Limits limits;

    @ManyToOne(fetch = FetchType.LAZY)
    Owner owner;

    @OneToOne(mappedBy = "wallet", cascade = CascadeType.ALL)
    Card card;

    @OneToMany(mappedBy = "wallet", cascade = CascadeType.ALL, orphanRemoval = true)
    @OrderBy("amount")
    @Filter(name = "atLeast", condition = "amount >= :least")
    List<Line> lines = new ArrayList<>();

    @ManyToMany Set<Owner> guests = new HashSet<>();
    @ElementCollection Set<String> tags = new HashSet<>();
    @ElementCollection Map<String, Integer> quotas = new HashMap<>();
    @ElementCollection @OrderColumn List<String> steps = new ArrayList<>();
    @ElementCollection @OrderColumn int[] digits = {};

    transient int doubled;

    @PostLoad
    void derive() {
      doubled = 2 * balance;
    }

    int balance() {
      return balance;
    }

    Line add(int amount) {
      Line line = new Line();
      line.wallet = this;
      line.amount = amount;
      lines.add(line);
      return line;
    }

    List<Integer> amounts() {
      return lines.stream().map(line -> line.amount).toList();
    }
  }

  /** Has no {@code equals}, so Hibernate always finds it dirty. */
  static class Options {
    String text;
  }

  static class OptionsConverter implements AttributeConverter<Options, String> {
    @Override
    public String convertToDatabaseColumn(Options options) {
      return options == null ? null : options.text;
    }

    @Override
    public Options convertToEntityAttribute(String text) {
      if (text == null) {
        return null;
      }
      Options options = new Options();
      options.text = text;
      return options;
    }
  }

  @Embeddable
  static class Address {
    String street;
    String city;
  }

  @Embeddable
  record Limits(Integer daily, Integer monthly) {}

  @Entity(name = "line")
  static class Line {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    Integer id;

    int amount;
    @ManyToOne Wallet wallet;
  }

  @Entity(name = "owner")
  static class Owner {
    @Id int id;
    String name;

    String name() {
      return name;
    }
  }

  @Entity(name = "card")
  static class Card {
    @Id int id;
    @OneToOne Wallet wallet;
    @ManyToOne Owner holder;
  }

  @Entity(name = "ledger")
  static class Ledger {
    @Id int id;
    @Version int version;
    int total;
    String title;
    @Embedded Contact contact;

    @OneToMany(cascade = CascadeType.ALL, orphanRemoval = true)
    @JoinColumn(name = "ledger_id", nullable = false)
    Set<Note> notes = new HashSet<>();
  }

  @Embeddable
  static class Contact {
    String email;
    @ElementCollection List<String> phones = new ArrayList<>();
  }

  @Entity(name = "note")
  static class Note {
    @Id int id;
    String text;
  }

  @Embeddable
  record Place(int hall, int place) implements Serializable {}

  @Entity(name = "seat")
  static class Seat {
    @EmbeddedId Place id;
    int sold;
  }

  /** Not a record, which Hibernate 6.3 rejects as an id class. */
  static class SlotId implements Serializable {
    int room;
    int period;

    SlotId() {}

    SlotId(int room, int period) {
      this.room = room;
      this.period = period;
    }

    @Override
    public boolean equals(Object other) {
      return other instanceof SlotId id && id.room == room && id.period == period;
    }

    @Override
    public int hashCode() {
      return 31 * room + period;
    }
  }

  @Entity(name = "slot")
  @IdClass(SlotId.class)
  static class Slot {
    @Id int room;
    @Id int period;
    int booked;
  }

  @Entity(name = "rate")
  @Cacheable
  static class Rate {
    @Id int id;
    int cents;
  }

  @Entity(name = "special")
  static class SpecialRate extends Rate {
    Integer discount;
  }

  @Entity(name = "document")
  static class Document {
    @Id int id;
    int readers;
    @Lob String text;
  }
}
