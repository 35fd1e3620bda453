package dev.holdfast.verification.architecture;

import static com.tngtech.archunit.base.DescribedPredicate.not;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.assignableTo;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.belongToAnyOf;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideInAnyPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.resideOutsideOfPackage;
import static com.tngtech.archunit.core.domain.JavaClass.Predicates.type;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.classes;
import static com.tngtech.archunit.lang.syntax.ArchRuleDefinition.noClasses;
import static com.tngtech.archunit.library.dependencies.SlicesRuleDefinition.slices;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import com.tngtech.archunit.lang.ArchRule;
import dev.holdfast.ApiDependingOnEngine;
import dev.holdfast.cli.fixture.CliDependingOnDemo;
import dev.holdfast.cli.fixture.CliDependingOnEngine;
import dev.holdfast.cli.report.JsonLine;
import dev.holdfast.demo.fixture.DemoDependingOnEngine;
import dev.holdfast.engine.fixture.EngineCycleA;
import dev.holdfast.engine.fixture.EngineDependingOnDriver;
import dev.holdfast.engine.fixture.EngineDependingOnStore;
import dev.holdfast.engine.fixture.FeatureDependingOnClient;
import dev.holdfast.engine.fixtureother.EngineCycleB;
import dev.holdfast.etcd.fixture.EtcdCycleA;
import dev.holdfast.etcd.fixture.StoreDependingOnGrpc;
import dev.holdfast.etcd.fixture.StoreDependingOnZooKeeper;
import dev.holdfast.etcd.fixtureother.EtcdCycleB;
import dev.holdfast.guard.fixture.GuardCycleA;
import dev.holdfast.guard.fixture.GuardDependingOnStore;
import dev.holdfast.guard.fixture.GuardNamingDatabase;
import dev.holdfast.guard.fixture.nested.GuardCycleB;
import dev.holdfast.jdbc.fixture.JdbcCycleA;
import dev.holdfast.jdbc.fixtureother.JdbcCycleB;
import dev.holdfast.memory.fixture.MemoryStoreStub;
import dev.holdfast.memory.fixture.StoreUsingJvmLock;
import dev.holdfast.redis.fixture.RedisCycleA;
import dev.holdfast.redis.fixture.StoreDependingOnEngine;
import dev.holdfast.redis.fixture.StoreDependingOnOtherStore;
import dev.holdfast.redis.fixtureother.RedisCycleB;
import dev.holdfast.shedlock.fixture.AdapterDependingOnEngine;
import dev.holdfast.spi.ClientHandle;
import dev.holdfast.spi.DurationText;
import dev.holdfast.spi.Endpoint;
import dev.holdfast.spi.QueueHead;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreLease;
import dev.holdfast.spi.Token;
import dev.holdfast.spi.TokenClock;
import dev.holdfast.spi.fixture.SpiDependingOnEngine;
import dev.holdfast.spring.fixture.SpringCycleA;
import dev.holdfast.spring.fixture.SpringDependingOnEngine;
import dev.holdfast.spring.fixture.SpringUsingInternals;
import dev.holdfast.spring.fixture.nested.SpringCycleB;
import dev.holdfast.sql.SqlDialect;
import dev.holdfast.store.codec.MemberNote;
import dev.holdfast.store.support.Blocking;
import dev.holdfast.store.support.CombinedLease;
import dev.holdfast.store.support.Futures;
import dev.holdfast.store.support.KeepableLease;
import dev.holdfast.store.support.LeaseTimes;
import dev.holdfast.store.support.LeaseView;
import dev.holdfast.store.support.ManagedLease;
import dev.holdfast.store.support.MemberNames;
import dev.holdfast.store.support.PauseWait;
import dev.holdfast.store.support.SharedThreads;
import dev.holdfast.store.support.ShellWords;
import dev.holdfast.tck.fixture.ContractDependingOnStore;
import java.util.Map;
import java.util.Timer;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.CyclicBarrier;
import java.util.concurrent.Executors;
import java.util.concurrent.ForkJoinPool;
import java.util.concurrent.Phaser;
import java.util.concurrent.Semaphore;
import java.util.concurrent.ThreadPoolExecutor;

/**
 * The allowed dependencies between layers.
 *
 * <pre>
 *   demos ──► cli ────► api ──► engine ──► spi ◄── stores ──► driver
 *      └────► guards ──┤
 *             spring ──┘
 * </pre>
 *
 * <p>The API's only entry point into the engine is {@code ClientFactory}. The engine may use the
 * API's types, since it implements them. Each rule has a violating class in a {@code fixture}
 * package of this module, with which {@link ArchitectureTest} verifies that the rule can fail.
 */
// ArchUnit rules are not annotated as immutable, but nothing modifies them.
@SuppressWarnings("ImmutableEnumChecker")
enum ArchitectureRule {
  ENGINE_USES_NO_STORE(
      noClasses()
          .that()
          .resideInAnyPackage(Layer.ENGINE, Layer.SPI, Layer.STORE_LAYER)
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(Layer.STORES),
      EngineDependingOnStore.class),

  SPI_DOES_NOT_USE_ENGINE(
      noClasses()
          .that()
          .resideInAPackage(Layer.SPI)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(Layer.ENGINE),
      SpiDependingOnEngine.class),

  STORES_DO_NOT_USE_ENGINE(
      noClasses()
          .that()
          .resideInAnyPackage(Layer.concat(Layer.STORES, Layer.STORE_LAYER))
          .should()
          .dependOnClassesThat()
          .resideInAPackage(Layer.ENGINE),
      StoreDependingOnEngine.class),

  STORES_ARE_INDEPENDENT(
      slices().assignedFrom(new StoreSlices()).should().notDependOnEachOther(),
      StoreDependingOnOtherStore.class,
      MemoryStoreStub.class),

  /** ArchUnit cannot detect {@code synchronized} blocks, so this rule does not forbid them. */
  STORES_USE_NO_THREADS_OR_LOCKS(
      noClasses()
          .that(
              resideInAnyPackage(Layer.concat(Layer.STORES, Layer.STORE_LAYER))
                  .and(not(Exemptions.of(Exemptions.MAY_USE_THREADS_AND_LOCKS))))
          .should()
          .dependOnClassesThat(
              belongToAnyOf(
                      Thread.class,
                      ThreadLocal.class,
                      Executors.class,
                      ThreadPoolExecutor.class,
                      ForkJoinPool.class,
                      Timer.class,
                      CountDownLatch.class,
                      CyclicBarrier.class,
                      Phaser.class,
                      Semaphore.class)
                  .or(resideInAPackage("java.util.concurrent.locks.."))),
      StoreUsingJvmLock.class),

  API_USES_ONLY_ENGINE_ENTRY_POINTS(
      noClasses()
          .that()
          .resideInAPackage(Layer.API)
          .should()
          .dependOnClassesThat(resideInAPackage(Layer.ENGINE).and(not(Layer.engineEntryPoints()))),
      ApiDependingOnEngine.class),

  /**
   * The core module may depend only on the JDK and JSpecify. This also keeps driver types out of
   * the signatures of the API and the SPI.
   */
  CORE_NEEDS_ONLY_JAVA(
      classes()
          .that()
          .resideInAnyPackage(Layer.CORE)
          .should()
          .onlyDependOnClassesThat()
          .resideInAnyPackage(
              Layer.concat(Layer.CORE, "java..", "javax.net.ssl..", "jdk.jfr..", "org.jspecify..")),
      EngineDependingOnDriver.class),

  /** The demos use it for their naive lock, and to observe the server without Holdfast. */
  ONLY_REDIS_STORE_AND_DEMOS_USE_LETTUCE(
      noClasses()
          .that(
              resideOutsideOfPackage("dev.holdfast.redis..")
                  .and(resideOutsideOfPackage(Layer.DEMOS))
                  // WebFlux and Spring's R2DBC support are built on Reactor, like the driver.
                  .and(resideOutsideOfPackage("dev.holdfast.spring.reactive"))
                  .and(not(Exemptions.of(Exemptions.MAY_USE_DRIVER_LIBRARIES))))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.lettuce..", "io.netty..", "reactor.."),
      EngineDependingOnDriver.class),

  /** Covers the libraries that gRPC brings. The CLI declares one of them, Gson, itself. */
  ONLY_ETCD_CONNECTIONS_USE_GRPC(
      noClasses()
          .that(
              resideOutsideOfPackage("dev.holdfast.etcd.connection..")
                  .and(not(type(JsonLine.class))))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("io.grpc..", "com.google.."),
      StoreDependingOnGrpc.class),

  /** The test servers may also use the Apache client. */
  ONLY_ZOOKEEPER_STORE_USES_APACHE_CLIENT(
      noClasses()
          .that()
          .resideOutsideOfPackages("dev.holdfast.zookeeper..", "dev.holdfast.testing..")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.apache.zookeeper..", "org.apache.jute.."),
      StoreDependingOnZooKeeper.class),

  COMMAND_LINE_USES_THE_API(
      noClasses()
          .that()
          .resideInAPackage("dev.holdfast.cli..")
          .and(not(Exemptions.of(Exemptions.MAY_USE_STORE_INTERNALS)))
          .should()
          .dependOnClassesThat(
              internalClasses()
                  .and(
                      not(
                          belongToAnyOf(
                              TokenClock.class,
                              PauseWait.class,
                              MemberNote.class,
                              ClientHandle.class,
                              QueueHead.class)))),
      CliDependingOnEngine.class),

  DEMOS_USE_THE_API(
      noClasses()
          .that()
          .resideInAPackage(Layer.DEMOS)
          .should()
          .dependOnClassesThat(internalClasses()),
      DemoDependingOnEngine.class),

  /** The CLI must start without the demos' dependencies. */
  NOTHING_DEPENDS_ON_DEMOS(
      noClasses()
          .that()
          .resideOutsideOfPackage(Layer.DEMOS)
          .should()
          .dependOnClassesThat()
          .resideInAPackage(Layer.DEMOS),
      CliDependingOnDemo.class),

  SPRING_USES_THE_API(
      noClasses()
          .that()
          .resideInAPackage(Layer.SPRING)
          .and(not(Exemptions.of(Exemptions.MAY_USE_STORE_INTERNALS)))
          .should()
          // To tell deadlock reports that a method's lease stays on its thread, to make it
          // reentrant for getLock, to extend it for a transaction, to postpone jobs, and to name a
          // busy lock's holder.
          .dependOnClassesThat(
              internalClasses()
                  .and(
                      not(
                          belongToAnyOf(
                              StoreLease.class,
                              ManagedLease.class,
                              KeepableLease.class,
                              LeaseView.class,
                              CombinedLease.class,
                              ClientHandle.class,
                              PauseWait.class)))),
      SpringDependingOnEngine.class),

  ONLY_BYTECODE_USES_REPACKAGED_LIBRARIES(
      noClasses()
          .that()
          .resideOutsideOfPackage("dev.holdfast.spring.bytecode")
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage("org.springframework.cglib..", "org.springframework.objenesis.."),
      SpringUsingInternals.class),

  /** Unlike the JDK's parser, that copy may not know the running JDK's class files. */
  NOTHING_USES_SPRINGS_ASM(
      noClasses().should().dependOnClassesThat().resideInAPackage("org.springframework.asm.."),
      SpringUsingInternals.class),

  /** The fence also asks where an exception was created, but compares no class name. */
  ONLY_CALLER_READS_THE_STACK(
      noClasses()
          .that()
          .resideInAPackage(Layer.SPRING)
          .and()
          .haveNameNotMatching(".*\\.(support\\.Caller|fence\\.MethodCall)")
          .should()
          .dependOnClassesThat(belongToAnyOf(StackWalker.class, StackTraceElement.class)),
      SpringUsingInternals.class),

  GUARDS_NEED_ONLY_THE_API(
      classes()
          .that(resideInAPackage(Layer.GUARDS).and(not(resideInAPackage(Layer.SPRING_GUARDS))))
          .should()
          .onlyDependOnClassesThat(
              resideInAnyPackage(
                      Layer.API, Layer.GUARDS, Layer.SQL, "java..", "javax.sql", "org.jspecify..")
                  .or(sharedHelpers())
                  // To find a lease's mode and a multi-lock's members, and to explain a rejection.
                  .or(belongToAnyOf(StoreLease.class, ClientHandle.class, Token.class))),
      GuardDependingOnStore.class),

  /** What differs between databases belongs in their dialects. */
  GUARDS_NAME_NO_DATABASE(
      noClasses()
          .that()
          .resideInAPackage(Layer.GUARDS)
          .should()
          .dependOnClassesThat(assignableTo(SqlDialect.class).and(not(type(SqlDialect.class))))
          .orShould()
          .callMethod(SqlDialect.class, "isInnoDb"),
      GuardNamingDatabase.class),

  ADAPTERS_USE_THE_API(
      noClasses()
          .that()
          .resideInAnyPackage(Layer.ADAPTERS)
          .should()
          // The meters recognize the leases of partition groups, and the registry declares that
          // its leases stay on their threads.
          .dependOnClassesThat(
              internalClasses().and(not(type(MemberNote.class).or(type(StoreLease.class))))),
      AdapterDependingOnEngine.class),

  TCK_USES_NO_STORE(
      noClasses()
          .that()
          .resideInAPackage("dev.holdfast.tck..")
          .and(not(Exemptions.of(Exemptions.MAY_USE_A_STORE)))
          .should()
          .dependOnClassesThat()
          .resideInAnyPackage(Layer.STORES),
      ContractDependingOnStore.class),

  /**
   * The engine's root package contains the client, which assembles the engine's subpackages, so
   * they must not depend on it. The cycle rule cannot check this, because it covers only
   * subpackages.
   */
  ONLY_THE_CLIENT_ASSEMBLES_THE_ENGINE(
      noClasses()
          .that()
          .resideInAPackage("dev.holdfast.engine.*..")
          .should()
          .dependOnClassesThat()
          .resideInAPackage("dev.holdfast.engine"),
      FeatureDependingOnClient.class),

  REDIS_HAS_NO_CYCLES(
      slices().matching("dev.holdfast.redis.(*)..").should().beFreeOfCycles(),
      RedisCycleA.class,
      RedisCycleB.class),

  ETCD_HAS_NO_CYCLES(
      slices().matching("dev.holdfast.etcd.(*)..").should().beFreeOfCycles(),
      EtcdCycleA.class,
      EtcdCycleB.class),

  JDBC_HAS_NO_CYCLES(
      slices().matching("dev.holdfast.jdbc.(*)..").should().beFreeOfCycles(),
      JdbcCycleA.class,
      JdbcCycleB.class),

  ENGINE_HAS_NO_CYCLES(
      slices().matching("dev.holdfast.engine.(*)..").should().beFreeOfCycles(),
      EngineCycleA.class,
      EngineCycleB.class),

  /**
   * Covers all Spring modules. The two public packages {@code spring} and {@code spring.boot} each
   * have entry points, which use the internal packages, beside the annotation, settings and
   * exceptions that those packages use. Neither group can move, so each counts as its own package.
   */
  SPRING_HAS_NO_CYCLES(
      slices()
          .assignedFrom(new PackageSlices(Layer.SPRING, Exemptions.SPRING_ENTRY_POINTS))
          .should()
          .beFreeOfCycles(),
      SpringCycleA.class,
      SpringCycleB.class),

  GUARDS_HAVE_NO_CYCLES(
      slices().assignedFrom(new PackageSlices(Layer.GUARDS, Map.of())).should().beFreeOfCycles(),
      GuardCycleA.class,
      GuardCycleB.class);

  private final ArchRule archRule;
  private final Class<?>[] violatingClasses;

  ArchitectureRule(ArchRule archRule, Class<?>... violatingClasses) {
    // A layer without classes is not a violation; ArchitectureTest verifies that every source file
    // is checked.
    this.archRule = archRule.as(name()).allowEmptyShould(true);
    this.violatingClasses = violatingClasses;
  }

  private static DescribedPredicate<JavaClass> internalClasses() {
    return resideInAnyPackage(
            Layer.concat(Layer.STORES, Layer.STORE_LAYER, Layer.ENGINE, Layer.SPI))
        .and(not(sharedHelpers()))
        // The SQL store's root package is public API.
        .and(not(resideInAPackage("dev.holdfast.jdbc")));
  }

  /** The internal classes that every layer may use: parsers, texts, waits and one warning. */
  private static DescribedPredicate<JavaClass> sharedHelpers() {
    return belongToAnyOf(
        StoreAddress.class,
        Endpoint.class,
        DurationText.class,
        LeaseTimes.class,
        MemberNames.class,
        SharedThreads.class,
        ShellWords.class,
        Blocking.class,
        Futures.class);
  }

  ArchRule archRule() {
    return archRule;
  }

  /** Fixture classes that deliberately violate this rule. */
  Class<?>[] violatingClasses() {
    return violatingClasses;
  }
}
