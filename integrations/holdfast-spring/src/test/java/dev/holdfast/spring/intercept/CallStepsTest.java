package dev.holdfast.spring.intercept;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.support.Caller;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Test;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DriverManagerDataSource;

/** The steps of a call work without a method or a lambda between them. */
class CallStepsTest {

  static class Service {
    @Locked("a")
    public void run() {}
  }

  private final String store = "memory://" + UUID.randomUUID();

  @AutoClose
  private final ConfigurableApplicationContext context =
      TestApplication.start(store, Service.class);

  @AutoClose private final LockClient other = LockClient.connect(store);
  private final TemplateLocking locking =
      (TemplateLocking) context.getBean(LockedInterceptor.class).templateLocking();

  @Test
  void annotationAndTemplate_haveTheSameDefaults() throws Exception {
    var method =
        context.getBean(LockedMethods.class).find(Service.class.getMethod("run"), Service.class);

    assertThat(method.orElseThrow().options()).isEqualTo(new LockOptions.Builder().build());
  }

  @Test
  void locks_areReentrant_andEndInAnyOrder() throws Exception {
    Runnable releaseA = acquire("a");
    Runnable releaseB = acquire("b");
    var nested = context.getBean(HoldfastTemplate.class).lock("a").waitFor(Duration.ZERO);
    assertThat(nested.tryRun(() -> {})).isTrue();
    assertThat(other.lock("a").isLocked()).isTrue();

    releaseA.run();
    assertThat(other.lock("a").isLocked()).isFalse();
    assertThat(Locks.currentLease().map(Lease::name)).contains("b");

    releaseB.run();
    assertThat(other.lock("b").isLocked()).isFalse();
    assertThat(Locks.currentLease()).isEmpty();
  }

  @Test
  void releaseInATransaction_waitsForItsEnd() throws Exception {
    var manager = new DataSourceTransactionManager(new DriverManagerDataSource("jdbc:h2:mem:"));
    var transaction = manager.getTransaction(null);
    try {
      acquire("a").run();
      assertThat(other.lock("a").isLocked()).isTrue();
    } finally {
      manager.commit(transaction);
    }
    assertThat(other.lock("a").isLocked()).isFalse();
  }

  /** Returns the steps that release the lock. */
  private Runnable acquire(String name) throws InterruptedException {
    var lock = new TemplateLock(locking, List.of(name), Locked.Mode.EXCLUSIVE, false, false);
    Caller caller = new Caller(CallStepsTest.class, "lock");
    LockedCall call = locking.resolver().ofLock(caller, lock, Duration.ZERO, Optional.empty());
    Lease lease = locking.acquisition().acquire(call).orElseThrow();
    var release = new CallRelease(locking.acquisition().calls(), call);
    release.beginBlocking(lease);
    var scope = new ThreadScope(call, lease);
    return () -> {
      scope.close();
      release.releaseUnlessKept(lease, null);
    };
  }
}
