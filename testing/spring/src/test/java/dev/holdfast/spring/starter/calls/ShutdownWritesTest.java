package dev.holdfast.spring.starter.calls;

import static java.util.concurrent.TimeUnit.HOURS;
import static org.assertj.core.api.Assertions.assertThat;

import javax.sql.DataSource;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.DisposableBean;
import org.springframework.jdbc.core.JdbcTemplate;

class ShutdownWritesTest extends CallsFixture {

  @Test
  void cooldownOfTheClosingThread_failsNoDestroyMethod() throws InterruptedException {
    start("holdfast.shutdown-timeout=0s");
    var jdbc = new JdbcTemplate(context.getBean(DataSource.class));
    var client = locks();
    DisposableBean flush =
        () -> {
          client.close();
          jdbc.update("INSERT INTO sale VALUES (1)");
        };
    context.getDefaultListableBeanFactory().registerDisposableBean("flush", flush);
    assertThat(holdfast.getLock("once").tryLock(0, 1, HOURS)).isTrue();

    context.close();

    assertThat(sales()).isOne();
  }
}
