package dev.holdfast.spring.starter.setups;

import jakarta.persistence.Entity;
import jakarta.persistence.EntityManager;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.util.List;
import javax.sql.DataSource;
import org.apache.ibatis.annotations.Param;
import org.apache.ibatis.annotations.Select;
import org.apache.ibatis.annotations.Update;
import org.apache.ibatis.mapping.Environment;
import org.apache.ibatis.session.Configuration;
import org.apache.ibatis.session.SqlSessionFactoryBuilder;
import org.jooq.DSLContext;
import org.jooq.Field;
import org.jooq.impl.DSL;
import org.jooq.tools.jdbc.JDBCUtils;
import org.mybatis.spring.SqlSessionTemplate;
import org.mybatis.spring.transaction.SpringManagedTransactionFactory;
import org.springframework.context.ApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.data.jdbc.repository.config.AbstractJdbcConfiguration;
import org.springframework.data.jdbc.repository.config.EnableJdbcRepositories;
import org.springframework.data.relational.core.mapping.Table;
import org.springframework.data.repository.CrudRepository;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.orm.jpa.persistenceunit.PersistenceManagedTypes;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** The library through which the application reads and writes. */
enum Access {
  JDBC,
  JPA,
  /** JPA with a schema per tenant. */
  JPA_TENANTS,
  MYBATIS,
  JOOQ,
  SPRING_DATA_JDBC;

  boolean usesJpa() {
    return this == JPA || this == JPA_TENANTS;
  }

  String table() {
    return this == JPA_TENANTS ? Tenants.SCHEMA + ".account" : "account";
  }

  List<Class<?>> configurations() {
    return switch (this) {
      case JDBC, MYBATIS, JOOQ -> List.of();
      case JPA -> List.of(Entities.class);
      case JPA_TENANTS -> List.of(Entities.class, Tenants.class);
      case SPRING_DATA_JDBC -> List.of(Repositories.class);
    };
  }

  Balances balances(ApplicationContext app, String url) {
    DataSource source = app.getBean(DataSource.class);
    Balances jdbc = new Jdbc(app.getBean(JdbcTemplate.class), table());
    return switch (this) {
      case JDBC -> jdbc;
      case JPA, JPA_TENANTS ->
          new Jpa(
              SharedEntityManagerCreator.createSharedEntityManager(
                  app.getBean(EntityManagerFactory.class)),
              jdbc);
      case MYBATIS -> {
        var mybatis =
            new Configuration(
                new Environment("accounts", new SpringManagedTransactionFactory(), source));
        mybatis.addMapper(Mapper.class);
        yield new SqlSessionTemplate(new SqlSessionFactoryBuilder().build(mybatis))
            .getMapper(Mapper.class);
      }
      case JOOQ ->
          new Jooq(DSL.using(new TransactionAwareDataSourceProxy(source), JDBCUtils.dialect(url)));
      case SPRING_DATA_JDBC -> new SpringData(app.getBean(Rows.class));
    };
  }

  record Jdbc(JdbcTemplate jdbc, String table) implements Balances {
    @Override
    public long read(long id) {
      return jdbc.queryForObject("SELECT balance FROM " + table + " WHERE id = ?", Long.class, id);
    }

    @Override
    public void write(long id, long balance) {
      jdbc.update("UPDATE " + table + " SET balance = ? WHERE id = ?", balance, id);
    }
  }

  @Entity(name = "account")
  static class Account {
    @Id long id;
    long balance;
  }

  static class Entities {
    @Bean
    PersistenceManagedTypes managedTypes() {
      return PersistenceManagedTypes.of(Account.class.getName());
    }
  }

  /** JPA cannot write without a transaction, so such calls use JDBC on the same data source. */
  private record Jpa(EntityManager entities, Balances jdbc) implements Balances {
    @Override
    public long read(long id) {
      return TransactionSynchronizationManager.isActualTransactionActive()
          ? entities.find(Account.class, id).balance
          : jdbc.read(id);
    }

    @Override
    public void write(long id, long balance) {
      if (TransactionSynchronizationManager.isActualTransactionActive()) {
        entities.find(Account.class, id).balance = balance;
      } else {
        jdbc.write(id, balance);
      }
    }
  }

  interface Mapper extends Balances {
    @Override
    @Select("SELECT balance FROM account WHERE id = #{id}")
    long read(long id);

    @Override
    @Update("UPDATE account SET balance = #{balance} WHERE id = #{id}")
    void write(@Param("id") long id, @Param("balance") long balance);
  }

  private record Jooq(DSLContext sql) implements Balances {
    private static final Field<Long> ID = DSL.field("id", Long.class);
    private static final Field<Long> BALANCE = DSL.field("balance", Long.class);

    @Override
    public long read(long id) {
      return sql.select(BALANCE).from("account").where(ID.eq(id)).fetchSingle(BALANCE);
    }

    @Override
    public void write(long id, long balance) {
      sql.update(DSL.table("account")).set(BALANCE, balance).where(ID.eq(id)).execute();
    }
  }

  @Table("account")
  record Row(@org.springframework.data.annotation.Id Long id, long balance) {}

  interface Rows extends CrudRepository<Row, Long> {}

  @EnableJdbcRepositories(considerNestedRepositories = true)
  static class Repositories extends AbstractJdbcConfiguration {}

  private record SpringData(Rows rows) implements Balances {
    @Override
    public long read(long id) {
      return rows.findById(id).orElseThrow().balance();
    }

    @Override
    public void write(long id, long balance) {
      rows.save(new Row(id, balance));
    }
  }
}
