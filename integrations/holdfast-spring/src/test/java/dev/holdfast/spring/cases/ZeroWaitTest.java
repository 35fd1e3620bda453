package dev.holdfast.spring.cases;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.LockNotAcquiredException;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.LockedSettings;
import dev.holdfast.spring.TestApplication;
import java.time.Duration;
import org.aopalliance.intercept.MethodInterceptor;
import org.junit.jupiter.api.Test;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.aop.support.AopUtils;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Primary;

/** A method with {@code waitFor = "0"} does not use the application's default wait. */
class ZeroWaitTest {

  static class LockedService {
    @Locked(name = "taken", waitFor = "0")
    public void run() {}
  }

  /** Configures a default wait that is longer than the test's timeout. */
  static class LongDefaultWait {
    @Bean
    LockedSettings settings() {
      return new LockedSettings(
          "", Duration.ofHours(1), LockedSettings.DEFAULT_ORDER, true, Duration.ofSeconds(20));
    }
  }

  static class Decorated {
    @Bean(destroyMethod = "")
    @Primary
    LockClient decorator(LockClient lockClient) {
      return decorate(LockClient.class, lockClient);
    }

    private static <T> T decorate(Class<T> type, T target) {
      MethodInterceptor forward =
          call -> {
            Object result =
                AopUtils.invokeJoinpointUsingReflection(
                    target, call.getMethod(), call.getArguments());
            return result instanceof DistributedLock lock
                ? decorate(DistributedLock.class, lock)
                : result;
          };
      return ProxyFactory.getProxy(type, forward);
    }
  }

  @Test
  void busyLockOfADecoratedClient_namesItsHolder() throws Exception {
    try (var context =
            TestApplication.start(
                "memory://ZeroWaitTest-decorated", LockedService.class, Decorated.class);
        Lease _ =
            context.getBean(LockClient.class).lock("taken").note("report").acquire(Duration.ZERO)) {
      assertThatThrownBy(context.getBean(LockedService.class)::run)
          .hasMessageContainingAll("held by", "report");
    }
  }

  @Test
  void zeroWait_failsImmediately() throws Exception {
    try (var context =
            TestApplication.start(
                "memory://ZeroWaitTest", LockedService.class, LongDefaultWait.class);
        Lease busy = context.getBean(LockClient.class).lock("taken").acquire(Duration.ZERO)) {
      LockedService service = context.getBean(LockedService.class);
      assertThatThrownBy(service::run).isInstanceOf(LockNotAcquiredException.class);
      assertThat(busy.isHeld()).isTrue();
    }
  }
}
