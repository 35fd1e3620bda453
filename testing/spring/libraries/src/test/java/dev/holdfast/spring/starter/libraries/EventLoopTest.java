package dev.holdfast.spring.starter.libraries;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.LockClient;
import dev.holdfast.spring.EnableLocked;
import dev.holdfast.spring.HoldfastTemplate;
import dev.holdfast.spring.Locked;
import dev.holdfast.spring.integration.HoldfastLockRegistry;
import dev.holdfast.testing.LogCapture;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.util.concurrent.DefaultEventExecutorGroup;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.vertx.core.Vertx;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.Executor;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.FutureTask;
import java.util.concurrent.locks.Lock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.RegisterExtension;
import org.junit.jupiter.api.parallel.Isolated;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.springframework.context.annotation.AnnotationConfigApplicationContext;
import org.springframework.core.env.MapPropertySource;
import org.xnio.OptionMap;
import org.xnio.Xnio;
import reactor.core.publisher.Mono;
import reactor.core.scheduler.Schedulers;

/** A lock that belongs to a thread causes a warning on the threads that requests share. */
@Isolated("reads the JVM's log, and registers a predicate with Reactor")
class EventLoopTest {

  enum Shared {
    REACTOR,
    REACTOR_PREDICATE,
    NETTY,
    VERTX,
    RXJAVA,
    UNDERTOW
  }

  enum Blocking {
    REACTOR_ELASTIC,
    NETTY_EXECUTOR,
    NETTY_THREAD_FACTORY,
    VERTX_WORKER,
    RXJAVA_IO,
    UNDERTOW_WORKER,
    FORK_JOIN,
    NAMED_LIKE_A_LOOP
  }

  @EnableLocked
  static class Application {}

  static class Service {
    @Locked("stock")
    public String blocking() {
      return "done";
    }

    @Locked("stock")
    public Mono<String> reactive() {
      return Mono.just("done");
    }
  }

  private final List<AutoCloseable> resources = new ArrayList<>();
  @RegisterExtension final LogCapture warnings = LogCapture.warningsInEachTest("dev.holdfast");

  private final AnnotationConfigApplicationContext context =
      new AnnotationConfigApplicationContext();
  private final LockClient locks = LockClient.connect("memory:");

  private HoldfastTemplate start(String exempt) {
    Map<String, Object> properties =
        Map.of("holdfast.spring.strict", true, "holdfast.spring.strict-exempt", exempt);
    context.getEnvironment().getPropertySources().addFirst(new MapPropertySource("p", properties));
    context.register(Application.class, Service.class);
    context.registerBean(LockClient.class, () -> locks);
    context.refresh();
    warnings.clear();
    return context.getBean(HoldfastTemplate.class);
  }

  @AfterEach
  void close() throws Exception {
    for (AutoCloseable resource : resources) {
      resource.close();
    }
    context.close();
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The threads end by themselves.
  private Executor executor(Shared kind) throws Exception {
    return switch (kind) {
      case REACTOR -> Schedulers.single()::schedule;
      case REACTOR_PREDICATE -> {
        Schedulers.registerNonBlockingThreadPredicate(it -> it.getName().equals("declared"));
        resources.add(Schedulers::resetNonBlockingThreadPredicate);
        yield task -> new Thread(task, "declared").start();
      }
      case NETTY -> {
        var loops = new MultiThreadIoEventLoopGroup(1, NioIoHandler.newFactory());
        resources.add(() -> loops.shutdownGracefully(0, 1, SECONDS));
        yield loops;
      }
      case VERTX -> {
        Vertx vertx = Vertx.vertx();
        resources.add(vertx::close);
        yield task -> vertx.runOnContext(_ -> task.run());
      }
      case RXJAVA -> io.reactivex.rxjava3.schedulers.Schedulers.computation()::scheduleDirect;
      case UNDERTOW -> {
        var worker = Xnio.getInstance().createWorker(OptionMap.EMPTY);
        resources.add(worker::shutdown);
        yield worker.getIoThread();
      }
    };
  }

  @SuppressWarnings("FutureReturnValueIgnored") // The threads end by themselves.
  private Executor executor(Blocking kind) throws Exception {
    return switch (kind) {
      case REACTOR_ELASTIC -> Schedulers.boundedElastic()::schedule;
      case NETTY_EXECUTOR -> {
        var executors = new DefaultEventExecutorGroup(1);
        resources.add(() -> executors.shutdownGracefully(0, 1, SECONDS));
        yield executors;
      }
      case NETTY_THREAD_FACTORY -> {
        var pool = Executors.newFixedThreadPool(1, new DefaultThreadFactory("pool"));
        resources.add(pool::shutdown);
        yield pool;
      }
      case VERTX_WORKER -> {
        Vertx vertx = Vertx.vertx();
        resources.add(vertx::close);
        yield task -> vertx.executeBlocking(Executors.callable(task));
      }
      case RXJAVA_IO -> io.reactivex.rxjava3.schedulers.Schedulers.io()::scheduleDirect;
      case UNDERTOW_WORKER -> {
        var worker = Xnio.getInstance().createWorker(OptionMap.EMPTY);
        resources.add(worker::shutdown);
        yield worker;
      }
      case FORK_JOIN -> ForkJoinPool.commonPool();
      case NAMED_LIKE_A_LOOP -> task -> new Thread(task, "reactor-http-nio-1").start();
    };
  }

  private static <T> T on(Executor executor, Callable<T> work) throws Exception {
    FutureTask<T> task = new FutureTask<>(work);
    executor.execute(task);
    return task.get(30, SECONDS);
  }

  private static boolean lockAndUnlock(Lock lock) {
    boolean locked = lock.tryLock();
    lock.unlock();
    return locked;
  }

  @ParameterizedTest
  @EnumSource
  void getLock_onASharedThread_warnsOnce_andWorksInStrictMode(Shared kind) throws Exception {
    Lock lock = start("").getLock("stock");
    Executor executor = executor(kind);
    for (int i = 0; i < 3; i++) {
      assertThat(on(executor, () -> lockAndUnlock(lock))).isTrue();
    }
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .startsWith(getClass().getName() + ".lockAndUnlock takes a lock from getLock on thread");
  }

  @ParameterizedTest
  @EnumSource
  void threadThatMayBlock_causesNoWarning(Blocking kind) throws Exception {
    HoldfastTemplate holdfast = start("");
    Executor executor = executor(kind);
    for (Lock lock : List.of(holdfast.getLock("stock"), locks.lock("stock"))) {
      assertThat(on(executor, () -> lockAndUnlock(lock))).isTrue();
    }
    assertThat(warnings.messages()).isEmpty();
  }

  @Test
  void methodReference_isReportedWithTheClassThatHasIt() throws Exception {
    Lock lock = start("").getLock("stock");
    Executor loop = executor(Shared.REACTOR);
    assertThat(on(loop, Mono.fromCallable(lock::tryLock)::toFuture).get()).isTrue();
    on(loop, Executors.callable(lock::unlock));
    assertThat(warnings.messages())
        .singleElement()
        .asString()
        .startsWith(getClass().getName() + " takes");
  }

  @Test
  void exemptMethod_isSilent() throws Exception {
    Lock lock = start("EventLoopTest.lockAndUnlock").getLock("stock");
    assertThat(on(executor(Shared.REACTOR), () -> lockAndUnlock(lock))).isTrue();
    assertThat(warnings.messages()).isEmpty();
  }

  @Test
  void otherLocksOfAThread_warnOncePerMethod() throws Exception {
    start("");
    Executor loop = executor(Shared.NETTY);
    for (int i = 0; i < 3; i++) {
      assertThat(on(loop, this::single)).isTrue();
      assertThat(on(loop, this::read)).isTrue();
      assertThat(on(loop, this::multi)).isTrue();
      assertThat(on(loop, this::registry)).isTrue();
    }
    assertThat(warnings.messages())
        .allMatch(it -> it.contains("which many requests share"))
        .map(it -> it.substring(0, it.indexOf(" locks '")).replace(getClass().getName(), ""))
        .containsExactly(".single", ".read", ".multi", ".registry");
  }

  private boolean single() {
    return locks.lock("a").tryLock();
  }

  private boolean read() throws InterruptedException {
    return locks.readWriteLock("b").readLock().tryLock(1, SECONDS);
  }

  private boolean multi() {
    return locks.multiLock(locks.lock("c"), locks.lock("d")).tryLock();
  }

  private boolean registry() {
    Lock lock = new HoldfastLockRegistry(locks, "registry").obtain("e");
    boolean locked = lock.tryLock();
    lock.unlock();
    return locked;
  }

  @Test
  void locksThatNoOtherRequestCanReenter_causeNoWarning() throws Exception {
    HoldfastTemplate holdfast = start("");
    Service service = context.getBean(Service.class);
    Executor loop = executor(Shared.REACTOR);
    assertThat(on(loop, service::blocking)).isEqualTo("done");
    assertThat(on(loop, () -> holdfast.lock("stock").call(() -> "done"))).isEqualTo("done");
    assertThat(on(loop, () -> service.reactive().toFuture()).get()).isEqualTo("done");
    on(loop, locks.lock("stock")::acquireAsync).get().close();
    assertThat(warnings.messages()).isEmpty();
  }
}
