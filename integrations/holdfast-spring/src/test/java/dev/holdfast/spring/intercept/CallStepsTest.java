package dev.holdfast.spring.intercept;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.Lease;
import dev.holdfast.LockClient;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.Locks;
import dev.holdfast.spring.TestApplication;
import dev.holdfast.spring.declaration.LockOptions;
import dev.holdfast.spring.held.LockedCall;
import dev.holdfast.spring.support.Caller;
import java.time.Duration;
import java.util.List;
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
  private final LockedInterceptor interceptor = context.getBean(LockedInterceptor.class);

  @Test
  void annotationAndTemplate_haveTheSameDefaults() throws Exception {
    var method = interceptor.methods.find(Service.class.getMethod("run"), Service.class);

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
    var options = new LockOptions.Builder();
    options.release(Locked.Release.AFTER_TRANSACTION);
    var caller = new Caller(CallStepsTest.class, "acquire");
    var method = interceptor.methods.templateCall(caller, options.build(), null);
    LockedCall call = interceptor.resolveTemplate(method, null, List.of(name));
    Lease lease = interceptor.acquisition.acquire(call).orElseThrow();
    var holding = new Holding(interceptor.acquisition.calls(), call);
    holding.beginBlocking(lease);
    var scope = new ThreadScope(call, lease);
    return () -> {
      scope.close();
      holding.releaseUnlessKept(lease, null);
    };
  }
}
