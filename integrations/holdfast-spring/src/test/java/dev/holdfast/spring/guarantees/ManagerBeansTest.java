package dev.holdfast.spring.guarantees;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.Lease;
import dev.holdfast.LockLostException;
import dev.holdfast.spring.Locked;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.framework.ProxyFactoryBean;
import org.springframework.beans.factory.InitializingBean;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.datasource.SingleConnectionDataSource;
import org.springframework.jdbc.support.JdbcTransactionManager;
import org.springframework.objenesis.SpringObjenesis;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.support.TransactionSynchronization;
import org.springframework.transaction.support.TransactionSynchronizationManager;
import org.springframework.transaction.support.TransactionTemplate;

/** The last check of a kept lock does not depend on how its transaction manager became a bean. */
class ManagerBeansTest extends LockFixture {

  private final SingleConnectionDataSource database =
      new SingleConnectionDataSource("jdbc:h2:mem:" + UUID.randomUUID(), /* suppressClose= */ true);
  private final JdbcTemplate jdbc = new JdbcTemplate(database);

  /** Like a mock, an instance is created without its constructor. */
  static class Uninitialized extends JdbcTransactionManager {
    @Override
    public void afterPropertiesSet() {}
  }

  @BeforeAll
  void startApplication() {
    jdbc.execute("CREATE TABLE entry (manager VARCHAR)");
    context.getBeanFactory().registerSingleton("singleton", new JdbcTransactionManager(database));
    context.registerBean("proxy", Object.class, () -> new ProxyFactory(manager()).getProxy());
    context.registerBean("product", ProxyFactoryBean.class, this::factoryBean);
    context.registerBean("replaced", JdbcTransactionManager.class, this::manager);
    InitializingBean replacing =
        () ->
            context
                .getBean("replaced", JdbcTransactionManager.class)
                .setTransactionExecutionListeners(new ArrayList<>());
    context.registerBean("replacing", InitializingBean.class, () -> replacing);
    context.registerBean(
        Uninitialized.class, () -> new SpringObjenesis().newInstance(Uninitialized.class));
    start(client, Locking.class);
  }

  private JdbcTransactionManager manager() {
    return new JdbcTransactionManager(database);
  }

  private ProxyFactoryBean factoryBean() {
    var factory = new ProxyFactoryBean();
    factory.setTarget(manager());
    return factory;
  }

  @ParameterizedTest
  @ValueSource(strings = {"singleton", "proxy", "product", "replaced"})
  void lossInALaterCallback_rollsBack(String bean) {
    var transaction =
        new TransactionTemplate(context.getBean(bean, PlatformTransactionManager.class));
    Runnable work =
        () -> {
          Lease kept = lock("a").release(Locked.Release.AFTER_TRANSACTION).call(LockFixture::lease);
          jdbc.update("INSERT INTO entry VALUES (?)", bean);
          TransactionSynchronizationManager.registerSynchronization(
              new TransactionSynchronization() {
                @Override
                public void beforeCommit(boolean readOnly) {
                  lose(kept);
                }
              });
        };

    assertThatThrownBy(() -> transaction.executeWithoutResult(status -> work.run()))
        .isInstanceOf(LockLostException.class);

    assertThat(jdbc.queryForList("SELECT * FROM entry", String.class)).isEqualTo(List.of());
  }
}
