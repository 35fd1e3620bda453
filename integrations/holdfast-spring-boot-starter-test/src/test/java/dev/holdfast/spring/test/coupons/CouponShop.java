package dev.holdfast.spring.test.coupons;

import dev.holdfast.spring.Locked;
import jakarta.persistence.AttributeConverter;
import jakarta.persistence.Column;
import jakarta.persistence.Convert;
import jakarta.persistence.Embeddable;
import jakarta.persistence.Embedded;
import jakarta.persistence.Entity;
import jakarta.persistence.FetchType;
import jakarta.persistence.GeneratedValue;
import jakarta.persistence.GenerationType;
import jakarta.persistence.Id;
import jakarta.persistence.ManyToOne;
import jakarta.persistence.OneToMany;
import jakarta.persistence.PostLoad;
import jakarta.persistence.PostUpdate;
import jakarta.persistence.PreUpdate;
import jakarta.persistence.Version;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.hibernate.annotations.BatchSize;
import org.hibernate.annotations.UpdateTimestamp;
import org.springframework.boot.SpringBootConfiguration;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.annotation.Import;
import org.springframework.data.jpa.repository.JpaRepository;
import org.springframework.data.jpa.repository.Modifying;
import org.springframework.data.jpa.repository.Query;
import org.springframework.data.jpa.repository.config.EnableJpaRepositories;
import org.springframework.transaction.annotation.Transactional;

@SpringBootConfiguration
@EnableAutoConfiguration
@EnableJpaRepositories(considerNestedRepositories = true)
@Import(CouponShop.Service.class)
class CouponShop {
  @Entity(name = "coupon")
  static class Coupon {
    @Id Long id;
    @Version int version;
    int stock;
    String code;
    BigDecimal price;
    @UpdateTimestamp Instant updated;
    @Embedded Quota quota;

    @Convert(converter = TermsConverter.class)
    Terms terms;

    @ManyToOne(fetch = FetchType.LAZY)
    Campaign campaign;

    @OneToMany(mappedBy = "coupon")
    List<Issuance> issuances;

    @PostLoad
    @PostUpdate
    void decode() {
      code = code.toUpperCase(Locale.ROOT);
    }

    @PreUpdate
    void encode() {
      code = code.toLowerCase(Locale.ROOT);
    }
  }

  @Embeddable
  static class Quota {
    Integer daily;
  }

  /** Mutable, and without equals. */
  static class Terms {
    String text = "none";
  }

  static class TermsConverter implements AttributeConverter<Terms, String> {
    @Override
    public String convertToDatabaseColumn(Terms terms) {
      return terms == null ? null : terms.text;
    }

    @Override
    public Terms convertToEntityAttribute(String text) {
      Terms terms = new Terms();
      terms.text = text;
      return terms;
    }
  }

  @Entity(name = "campaign")
  static class Campaign {
    @Id Long id;
    String name;
  }

  @Entity(name = "region")
  @BatchSize(size = 10)
  static class Region {
    @Id Long id;
    @ManyToOne Region parent;

    @OneToMany(mappedBy = "parent", fetch = FetchType.EAGER)
    List<Region> parts;
  }

  @Entity(name = "issuance")
  static class Issuance {
    @Id
    @GeneratedValue(strategy = GenerationType.IDENTITY)
    long id;

    @ManyToOne Coupon coupon;

    @Column(length = 3)
    String customer;

    transient Runnable onUpdate = () -> {};

    @PostUpdate
    void updated() {
      onUpdate.run();
    }
  }

  interface Coupons extends JpaRepository<Coupon, Long> {
    Coupon findByCode(String code);

    @Query("select c from coupon c where c.id = 1")
    Coupon first();

    @Modifying
    @Transactional
    @Query("update coupon set stock = stock - 1")
    void reduce();

    @Modifying
    @Transactional
    @Query(value = "update coupon set stock = stock - 1", nativeQuery = true)
    void reduceNatively();
  }

  interface Issuances extends JpaRepository<Issuance, Long> {}

  static class Service {
    @Locked("coupon")
    public void locked(Runnable work) {
      work.run();
    }

    @Locked(name = "coupon", fenced = true)
    public void fenced(Runnable work) {
      work.run();
    }

    @Locked(name = "inner", fenced = true)
    @Transactional
    public void transactional(Runnable work) {
      work.run();
    }

    @Locked("exempt")
    public void exempt(Runnable work) {
      work.run();
    }

    @Locked("coupon")
    public <T> CompletableFuture<T> future(Supplier<CompletableFuture<T>> work) {
      return work.get();
    }

    @Locked("coupon")
    public void receive(Object entity) {}

    @Transactional
    public <T> T write(Supplier<T> work) {
      return work.get();
    }

    @Transactional(readOnly = true)
    public <T> T read(Supplier<T> work) {
      return work.get();
    }
  }
}
