package dev.holdfast.spring.starter.getlock;

import static java.util.concurrent.TimeUnit.MILLISECONDS;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import dev.holdfast.Lease;
import dev.holdfast.guard.testing.Database;
import dev.holdfast.spring.FencedRollbackException;
import dev.holdfast.spring.HoldfastLock;
import dev.holdfast.spring.starter.getlock.Shop.Access;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.reflect.Proxy;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.binding.MapperProxy;
import org.apache.ibatis.session.SqlSessionFactory;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.mybatis.spring.MyBatisSystemException;
import org.mybatis.spring.SqlSessionFactoryBean;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.annotation.MapperScan;
import org.springframework.context.annotation.Bean;
import org.springframework.jdbc.BadSqlGrammarException;

/** MyBatis's callers get the exception of a fence itself. */
@Tag("slow")
class MyBatisExceptionsTest {

  @MapperScan(
      basePackageClasses = ScannedProducts.class,
      annotationClass = ScannedProducts.Scan.class)
  static class WithoutTemplate {
    @Bean
    SqlSessionFactory sessions(DataSource source) throws Exception {
      var factory = new SqlSessionFactoryBean();
      factory.setDataSource(source);
      return factory.getObject();
    }
  }

  /** These are the beans of MyBatis's starter. */
  static class WithTemplate extends WithoutTemplate {
    @Bean
    SqlSessionTemplate template(SqlSessionFactory sessions) {
      return new SqlSessionTemplate(sessions);
    }
  }

  @ParameterizedTest
  @ValueSource(classes = {WithoutTemplate.class, WithTemplate.class})
  @SuppressWarnings("LockNotBeforeTry") // The lock expires.
  void rejectedStatement_isNotWrapped_andOtherFailuresAre(Class<?> setup) {
    String database = Database.POSTGRESQL.create();
    try (Shop shop = new Shop(database, Access.MYBATIS, List.of(setup), "holdfast.url=memory:")) {
      String id = shop.fenced(true).newProduct();
      ScannedProducts scanned = shop.bean(ScannedProducts.class);
      Shop.Products built = shop.bean(Shop.Products.class);
      List<ThrowingCallable> writes =
          new ArrayList<>(List.of(() -> scanned.sell(id), () -> built.store(id, 9)));
      if (setup == WithTemplate.class) {
        String sell = ScannedProducts.class.getName() + ".sell";
        writes.add(() -> shop.bean(SqlSessionTemplate.class).update(sell, Map.of("id", id)));
      }
      shop.withLock(id, () -> scanned.sell(id));

      HoldfastLock lock = shop.holdfast.getLock(id).fenced();
      lock.lock(500, MILLISECONDS);
      Lease lease = lock.currentLease().orElseThrow();
      await().until(() -> !lease.isHeld());
      try {
        for (ThrowingCallable write : writes) {
          assertThatThrownBy(write).isInstanceOf(FencedRollbackException.class);
          assertThatThrownBy(() -> shop.transaction(write))
              .isInstanceOf(FencedRollbackException.class);
        }
      } finally {
        assertThat(lock.isHeldByCurrentThread()).isFalse();
      }

      assertThat(shop.stored(id)).isEqualTo(1);
      assertThatThrownBy(scanned::missingTable).isInstanceOf(BadSqlGrammarException.class);
      assertThatThrownBy(scanned::twoRows).isInstanceOf(MyBatisSystemException.class);
      // MyBatis-Plus relies on that.
      assertThat(List.of(scanned, built))
          .allMatch(it -> Proxy.getInvocationHandler(it) instanceof MapperProxy);
    }
  }

  @ScannedProducts.Scan
  interface ScannedProducts {
    @Retention(RetentionPolicy.RUNTIME)
    @interface Scan {}

    @Update("UPDATE product SET sold = sold + 1 WHERE id = #{id}")
    void sell(String id);

    @Select("SELECT 1 FROM missing")
    int missingTable();

    @Select("SELECT 1 UNION SELECT 2")
    int twoRows();
  }
}
