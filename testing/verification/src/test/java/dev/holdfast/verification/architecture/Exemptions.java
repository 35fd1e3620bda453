package dev.holdfast.verification.architecture;

import com.tngtech.archunit.base.DescribedPredicate;
import com.tngtech.archunit.core.domain.JavaClass;
import java.util.Map;

/** Classes that are exempt from an {@link ArchitectureRule}, each with the reason. */
final class Exemptions {

  /** Class name to reason. */
  static final Map<String, String> MAY_USE_THREADS_AND_LOCKS =
      Map.ofEntries(
          Map.entry(
              "dev.holdfast.redis.driver.HostLookup",
              "The JVM's resolver blocks, and must not delay renewals on a network thread."),
          Map.entry(
              "dev.holdfast.zookeeper.connection.Connector",
              "Creating and closing the Apache client blocks, so it needs threads of its own."),
          Map.entry(
              "dev.holdfast.zookeeper.connection.SessionHandle",
              "It restores the interrupt flag after closing the Apache client."),
          Map.entry(
              "dev.holdfast.zookeeper.connection.ServerRotation",
              "It restores the interrupt flag after waiting for the Apache client's constructor."),
          Map.entry(
              "dev.holdfast.zookeeper.connection.SslContextSupplier",
              "The Apache client instantiates it by name, so the context is passed in a ThreadLocal."),
          Map.entry(
              "dev.holdfast.jdbc.connection.Connector",
              "JDBC calls block, so it starts the threads that own the connections."),
          Map.entry(
              "dev.holdfast.jdbc.connection.NotificationListener",
              "Its own thread waits between connection attempts."),
          Map.entry(
              "dev.holdfast.jdbc.connection.ListenerSocketFactory",
              "A DataSource takes no argument that could tell the listener's connection apart."),
          Map.entry(
              "dev.holdfast.jdbc.session.LeaseFence",
              "It restores the interrupt flag of the application's thread."),
          Map.entry(
              "dev.holdfast.memory.MemorySpace",
              "It simulates the server, so it must serialize commands itself."),
          Map.entry(
              "dev.holdfast.memory.MemorySpaces",
              "It is the registry of the simulated servers, shared by all clients of the JVM."),
          Map.entry(
              "dev.holdfast.store.support.Blocking",
              "It restores the interrupt flag of a thread that has waited."),
          Map.entry(
              "dev.holdfast.store.support.StandIn",
              "It runs the tasks of an application's pool whose workers all await a latch."),
          Map.entry(
              "dev.holdfast.store.support.Signal",
              "It parks a thread that may block, and notifies the thread's pool."),
          Map.entry(
              "dev.holdfast.store.support.SharedThreads",
              "It only inspects the thread of the application's call."),
          Map.entry(
              "dev.holdfast.store.support.BusyThreads",
              "It reads the stacks of the threads of a starting client."),
          Map.entry(
              "dev.holdfast.store.support.SlowStart",
              "It remembers the calling thread for BusyThreads."),
          Map.entry(
              "dev.holdfast.store.support.ClientThreads",
              "It records the threads that others start, and only a closing client waits for them."));

  /** Class name to reason. */
  static final Map<String, String> MAY_USE_A_STORE =
      Map.of(
          "dev.holdfast.tck.session.ReferenceModel",
          "It runs the reference model for all stores, which the in-memory store is built"
              + " on.");

  /** Class name to reason. */
  static final Map<String, String> MAY_USE_DRIVER_LIBRARIES =
      Map.of(
          "dev.holdfast.spring.intercept.ReactiveCalls",
          "Methods of Spring beans return Reactor types, which the Redis driver also uses.");

  /** Class name to reason. */
  static final Map<String, String> MAY_USE_STORE_INTERNALS =
      Map.of(
          "dev.holdfast.spring.held.EarlyReleases",
          "It observes a client on the caller's thread, which no public listener can.",
          "dev.holdfast.spring.boot.sql.LockTables",
          "It reads the session table before a move.",
          "dev.holdfast.spring.boot.sql.Presence",
          "It queries the SQL store's connections before a move.",
          "dev.holdfast.spring.boot.sql.SqlStore",
          "It gives the SQL store's provider an advice that names a Spring property.",
          "dev.holdfast.spring.boot.sql.DriverOpener",
          "It opens the SQL store's connections, and gives the listener's the same sockets.",
          "dev.holdfast.cli.admin.GuardCheck",
          "It shares the SQL store's handling of TLS options, and its search for blockers.");

  /** Class name to the reason why it stays in a public package, although it uses internal ones. */
  static final Map<String, String> SPRING_ENTRY_POINTS =
      Map.of(
          "dev.holdfast.spring.EnableLocked",
          "It is public API, and imports the configuration classes.",
          "dev.holdfast.spring.LockedConfiguration",
          "EnableLocked imports it, and it creates the infrastructure beans.",
          "dev.holdfast.spring.LibrarySupport",
          "It creates the beans for optional libraries, and the names of its nested classes are bean names.",
          "dev.holdfast.spring.HoldfastTemplate",
          "It is public API, and passes its calls to the interceptor.",
          "dev.holdfast.spring.Locks",
          "It is public API, and reads and changes the locks that the thread holds.",
          "dev.holdfast.spring.boot.HoldfastAutoConfiguration",
          "Applications exclude it by name. It creates the client.",
          "dev.holdfast.spring.boot.HoldfastDisabledAutoConfiguration",
          "Applications exclude it by name. It reports that there is no store.",
          "dev.holdfast.spring.boot.HoldfastEndpointAutoConfiguration",
          "Applications exclude it by name. It is ordered after HoldfastAutoConfiguration.",
          "dev.holdfast.spring.boot.HoldfastMetricsAutoConfiguration",
          "Applications exclude it by name. It labels meters with the store.",
          "dev.holdfast.spring.boot.HoldfastFailureAnalyzer",
          "Spring Boot loads it by name. It reports the origin of the store's settings.");

  private Exemptions() {}

  /** Matches the listed classes and their nested classes. */
  static DescribedPredicate<JavaClass> of(Map<String, String> reasons) {
    return DescribedPredicate.describe(
        "exempt: " + reasons,
        javaClass -> {
          String name = javaClass.getName();
          int nested = name.indexOf('$');
          return reasons.containsKey(nested < 0 ? name : name.substring(0, nested));
        });
  }
}
