package dev.holdfast.spring.test.coupons;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.test.coupons.CouponShop.Campaign;
import dev.holdfast.spring.test.coupons.CouponShop.Coupon;
import dev.holdfast.spring.test.coupons.CouponShop.Issuance;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.LockModeType;
import java.lang.reflect.Proxy;
import java.math.BigDecimal;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.hibernate.SessionFactory;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** Mistakes with Spring Data JPA in strict mode, where a call that returns had no such warning. */
@SpringBootTest(
    properties = {
      "holdfast.spring.strict=true",
      "holdfast.spring.strict-exempt=Service.exempt",
      "spring.data.jdbc.repositories.enabled=false",
      "spring.jpa.properties.hibernate.generate_statistics=true"
    })
@ExtendWith(OutputCaptureExtension.class)
class EntityWarningsTest {
  private static final String UNSAVED = "has changed the entity Coupon";

  enum Mistake {
    FIND_BY_ID,
    DERIVED_QUERY,
    JPQL,
    READ_ONLY_SERVICE,
    READ_WRITE_SERVICE,
    EMBEDDED,
    REFERENCE,
    AFTER_SAVE,
    RESULT_OF_SAVE
  }

  enum Twin {
    SAVE,
    SAVE_CHANGED_BY_CALLBACK,
    SAVE_IN_NESTED_CALL,
    SERVICE,
    SERVICE_AND_COPY,
    TRANSACTION_TEMPLATE,
    READ,
    CHANGE_IN_READ_ONLY_SERVICE,
    EQUAL_VALUES,
    EAGER_CYCLE,
    MODIFYING,
    NATIVE_MODIFYING,
    DELETE,
    DELETE_REFERENCE,
    ROLLBACK,
    FAILED_INSERT,
    FORCED_VERSION
  }

  @Autowired CouponShop.Service service;
  @Autowired CouponShop.Coupons coupons;
  @Autowired CouponShop.Issuances issuances;
  @Autowired HoldfastTemplate holdfast;
  @Autowired TransactionTemplate transaction;
  @Autowired EntityManagerFactory factory;
  @Autowired EntityManager entities;
  @Autowired JdbcTemplate jdbc;
  @Autowired LockClient locks;

  @BeforeEach
  void restock() {
    List.of("issuance", "coupon", "campaign").forEach(it -> jdbc.update("DELETE FROM " + it));
    jdbc.update("INSERT INTO campaign (id) VALUES (1), (2)");
    jdbc.update(
        "INSERT INTO coupon (id, version, stock, code, price, daily, terms, campaign_id, updated)"
            + " VALUES (1, 0, 10, 'a', 1, 5, 'none', 1, now())");
  }

  @AfterEach
  void noLockIsLeft() {
    assertThat(locks.list("*")).isEmpty();
  }

  private Coupon find() {
    return coupons.findById(1L).orElseThrow();
  }

  private Coupon reduced() {
    Coupon coupon = find();
    coupon.stock--;
    return coupon;
  }

  private void issue() {
    Issuance issuance = new Issuance();
    issuance.coupon = find();
    if (issuance.coupon.stock > 0) {
      issuance.coupon.stock--;
      issuances.save(issuance);
    }
  }

  private void make(Mistake mistake) {
    switch (mistake) {
      case FIND_BY_ID -> find().stock--;
      case DERIVED_QUERY -> coupons.findByCode("a").stock--;
      case JPQL -> coupons.first().stock--;
      case READ_ONLY_SERVICE -> service.read(coupons::first).stock--;
      case READ_WRITE_SERVICE -> service.write(coupons::first).stock--;
      case EMBEDDED -> find().quota.daily = 4;
      case REFERENCE -> find().campaign = entities.getReference(Campaign.class, 2L);
      case AFTER_SAVE -> {
        Coupon coupon = reduced();
        coupons.save(coupon);
        coupon.stock--;
      }
      case RESULT_OF_SAVE -> coupons.save(reduced()).stock--;
    }
  }

  private void run(Twin twin) {
    switch (twin) {
      case SAVE -> coupons.save(reduced());
      case SAVE_CHANGED_BY_CALLBACK -> {
        Coupon coupon = find();
        coupon.code = "Mixed";
        coupons.save(coupon);
      }
      case SAVE_IN_NESTED_CALL -> {
        Coupon coupon = reduced();
        service.transactional(() -> coupons.save(coupon));
      }
      case SERVICE -> service.write(this::reduced);
      case SERVICE_AND_COPY -> find().stock = service.write(this::reduced).stock;
      case TRANSACTION_TEMPLATE -> transaction.executeWithoutResult(status -> issue());
      case READ -> assertThat(coupons.first().code).isEqualTo(find().code);
      case CHANGE_IN_READ_ONLY_SERVICE -> service.read(this::reduced);
      case EQUAL_VALUES -> {
        Coupon coupon = find();
        coupon.price = new BigDecimal("1.0000");
        coupon.terms = new CouponShop.Terms();
        coupon.campaign = entities.find(Campaign.class, 1L);
      }
      case EAGER_CYCLE -> {
        jdbc.update("DELETE FROM region");
        jdbc.update("INSERT INTO region (id, parent_id) VALUES (1, NULL), (2, 1), (3, 2), (4, 2)");
        assertThat(entities.createQuery("from region where id > 2", Object.class).getResultList())
            .hasSize(2);
      }
      case MODIFYING -> {
        Coupon coupon = find();
        coupons.reduce();
        coupon.stock--;
      }
      case NATIVE_MODIFYING -> {
        reduced();
        coupons.reduceNatively();
      }
      case DELETE -> coupons.delete(reduced());
      case DELETE_REFERENCE -> {
        entities.find(Campaign.class, 2L).name = "ended";
        transaction.executeWithoutResult(
            status -> entities.remove(entities.getReference(Campaign.class, 2L)));
      }
      case ROLLBACK -> {
        find();
        transaction.executeWithoutResult(status -> {
          reduced();
          status.setRollbackOnly();
        });
      }
      case FAILED_INSERT -> {
        Issuance issuance = new Issuance();
        issuance.coupon = reduced();
        issuance.customer = "too long";
        assertThatThrownBy(() -> issuances.save(issuance)).isInstanceOf(DataAccessException.class);
      }
      case FORCED_VERSION -> {
        find();
        service.write(
            () -> entities.find(Coupon.class, 1L, LockModeType.OPTIMISTIC_FORCE_INCREMENT));
      }
    }
  }

  private List<Consumer<Runnable>> calls() {
    return List.of(
        service::locked,
        service::fenced,
        work -> holdfast.lock("coupon").run(work),
        work -> holdfast.lock("coupon").fenced().run(work));
  }

  private void inView(Runnable request) {
    try (EntityManager view = factory.createEntityManager()) {
      bound(view, request);
    }
  }

  private void bound(EntityManager manager, Runnable work) {
    TransactionSynchronizationManager.bindResource(factory, new EntityManagerHolder(manager));
    try {
      work.run();
    } finally {
      TransactionSynchronizationManager.unbindResource(factory);
    }
  }

  private static void assertFails(Runnable call, String... message) {
    assertThatThrownBy(call::run)
        .isInstanceOf(LockedDeclarationException.class)
        .hasMessageContainingAll(message);
  }

  @ParameterizedTest
  @EnumSource
  void droppedChange_fails(Mistake mistake) {
    for (Consumer<Runnable> call : calls()) {
      restock();
      assertFails(() -> call.accept(() -> make(mistake)), UNSAVED);
      restock();
      inView(() -> assertFails(() -> call.accept(() -> make(mistake)), UNSAVED));
    }
  }

  @ParameterizedTest
  @EnumSource
  void correctProgram_passes(Twin twin) {
    for (Consumer<Runnable> call : calls()) {
      restock();
      call.accept(() -> run(twin));
    }
  }

  @ParameterizedTest
  @EnumSource(
      mode = EnumSource.Mode.EXCLUDE,
      names = {"CHANGE_IN_READ_ONLY_SERVICE", "MODIFYING"})
  void correctProgram_passesInAnOpenView(Twin twin) {
    for (Consumer<Runnable> call : calls()) {
      restock();
      inView(() -> call.accept(() -> run(twin)));
    }
  }

  /** A coupon is always dirty, so the statement's transaction flushes the old stock over it. */
  @ParameterizedTest
  @EnumSource(names = {"CHANGE_IN_READ_ONLY_SERVICE", "MODIFYING"})
  void changeThatAnOpenViewWouldFlushLater_fails(Twin twin) {
    inView(() -> {
      assertFails(() -> service.locked(() -> run(twin)), UNSAVED);
      service.write(this::find);
    });
    assertThat(find().stock).isEqualTo(10);
  }

  @Test
  void exemptMethod_oversells_inSilence_withoutBlamingItsCaller(CapturedOutput output) {
    for (int i = 0; i < 12; i++) {
      service.locked(() -> service.exempt(this::issue));
    }
    assertThat(issuances.count()).isEqualTo(12);
    assertThat(output.getAll()).doesNotContain(UNSAVED);
  }

  @Test
  void droppedChange_failsAfterAGarbageCollection() {
    Runnable work =
        () -> {
          reduced();
          System.gc();
        };
    assertFails(() -> service.locked(work), UNSAVED);
  }

  @Test
  void eitherRemedy_andAFlushInAnOpenView_sellExactlyTheStock() {
    for (int i = 0; i < 5; i++) {
      service.transactional(this::issue);
      holdfast.lock("coupon").inTransaction(transaction).run(this::issue);
      inView(() -> service.locked(this::issue));
    }
    assertThat(issuances.count()).isEqualTo(10);
  }

  @Test
  void entityThatTheViewLoadedEarlier_isWatchedToo() {
    inView(() -> {
      jdbc.update("UPDATE coupon SET code = 'A'");
      find();
      jdbc.update("UPDATE coupon SET stock = 7, version = 1");
      service.locked(this::find);
      service.transactional(this::reduced);
      assertFails(() -> service.locked(this::reduced), UNSAVED);
    });
  }

  @Test
  void saveAfterMoreEntitiesThanAreWatched_passes() {
    for (int id = 3; id < 150; id++) {
      jdbc.update("INSERT INTO campaign (id) VALUES (?)", id);
    }
    service.locked(() -> {
      Coupon coupon = reduced();
      assertThat(entities.createQuery("from campaign", Campaign.class).getResultList())
          .hasSize(149);
      coupons.save(coupon);
    });
  }

  @Test
  @Transactional
  void testsTransaction_passes() {
    service.locked(this::issue);
    service.fenced(this::issue);
  }

  @Test
  void callersTransaction_passes() {
    service.write(() ->
        holdfast.lock("coupon").release(Locked.Release.AFTER_TRANSACTION).call(this::reduced));
    assertThat(find().stock).isEqualTo(9);
  }

  @Test
  void futureThatSavesLater_passes() {
    CompletableFuture<Void> start = new CompletableFuture<>();
    var saved =
        service.future(() -> {
          Coupon coupon = reduced();
          return start.thenApply(_ -> coupons.save(coupon));
        });
    start.complete(null);
    assertThat(saved.join().stock).isEqualTo(9);
  }

  @Test
  void failedCall_keepsItsException() {
    assertThatThrownBy(() ->
            service.locked(() -> {
              throw new ArithmeticException("Stock " + reduced().stock);
            }))
        .hasMessage("Stock 9");
  }

  @Test
  void check_loadsNoProxyOrCollection() {
    var statistics = factory.unwrap(SessionFactory.class).getStatistics();
    statistics.clear();
    inView(() -> assertFails(() -> service.locked(() -> make(Mistake.REFERENCE)), UNSAVED));
    assertThat(statistics.getEntityFetchCount()).isZero();
    assertThat(statistics.getCollectionFetchCount()).isZero();
    // The second statement looks whether the row already has the change.
    assertThat(statistics.getPrepareStatementCount()).isEqualTo(2);
  }

  @Test
  void detachedArgument_fails_unlessItIsNewOrVersioned() {
    service.receive(new Issuance());
    service.receive(new Campaign());
    service.receive(find());
    Issuance saved = issuances.save(new Issuance());
    assertFails(() -> service.receive(saved), "Service.receive", "is not managed");
    inView(() -> service.receive(issuances.findById(saved.id).orElseThrow()));
  }

  @Test
  void lockInAnEntityListener_fails_unlessItWasAcquiredFirst() {
    Runnable update =
        () ->
            transaction.executeWithoutResult(status -> {
              Issuance issuance = issuances.save(new Issuance());
              issuance.customer = "Ann";
              issuance.onUpdate = () -> service.locked(() -> {});
              entities.flush();
            });
    assertFails(update, "is called from an entity listener");
    assertThat(issuances.count()).isZero();
    service.locked(update);
    assertThat(issuances.count()).isOne();
  }

  @Test
  void contextOfAnotherProvider_fails_unlessTheRefreshIsOff() {
    var foreign =
        (EntityManager)
            Proxy.newProxyInstance(
                getClass().getClassLoader(),
                new Class<?>[] {EntityManager.class},
                (proxy, method, arguments) -> method.getName().equals("isOpen") ? true : proxy);
    bound(
        foreign,
        () -> {
          assertFails(() -> service.locked(() -> {}), "cannot be refreshed");
          holdfast.lock("coupon").refreshEntities(false).run(() -> {});
        });
  }
}
