package dev.holdfast.spring.fence;

import dev.holdfast.guard.fence.call.CallOutcome;
import dev.holdfast.guard.fence.call.FencedCall;
import dev.holdfast.guard.fence.protocol.Fencer;
import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingTimeouts;
import dev.holdfast.spring.LockedDeclarationException;
import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.lang.System.Logger;
import java.lang.System.Logger.Level;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.dao.DataAccessException;
import org.springframework.jdbc.UncategorizedSQLException;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.jdbc.support.SQLExceptionSubclassTranslator;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.AbstractPlatformTransactionManager;
import org.springframework.util.ObjectUtils;

/**
 * Attaches fencing, the check of a lock's fencing token before each commit, to an application's
 * transaction managers. It attaches at the first fenced method or call, so applications without one
 * are left untouched. Thread-safe.
 */
public final class Fencing {

  private static final Logger LOGGER = System.getLogger(Fencing.class.getName());

  /**
   * The application's transaction infrastructure.
   *
   * @param managers the JDBC and JPA transaction managers, with the primary one last
   * @param primary the only or primary manager
   * @param bypassableSources proxies of the data sources that the application can also use directly
   */
  record Setup(
      List<FencedManager> managers,
      @Nullable FencedManager primary,
      List<DataSource> bypassableSources,
      ProxyAdvice proxyAdvice,
      Fencer fencer,
      FencingTimeouts timeouts,
      TestTransactions testTransactions) {

    List<DataSource> sources() {
      return managers.stream().map(it -> it.source).distinct().toList();
    }
  }

  private final ListableBeanFactory beans;
  private final FencedManager.Slots slots;

  /** The methods that have fenced a statement. The application's code bounds their number. */
  private final Set<String> usedMethods = ConcurrentHashMap.newKeySet();

  private final AtomicBoolean prepared = new AtomicBoolean();

  // Written once, under this object's monitor.
  private volatile @Nullable Setup setup;

  /** Beans are looked up lazily. */
  Fencing(ListableBeanFactory beans, FencedManager.Slots slots) {
    this.beans = beans;
    this.slots = slots;
  }

  /** Runs a step, and translates its SQL error. */
  static void run(String task, FencedCall.SqlAction step) {
    try {
      step.run();
    } catch (SQLException error) {
      throw translate(task, error);
    }
  }

  /** Translates an SQL error. Never returns a {@code TransactionException}. */
  static DataAccessException translate(String task, SQLException error) {
    DataAccessException known = new SQLExceptionSubclassTranslator().translate(task, null, error);
    return known == null ? new UncategorizedSQLException(task, null, error) : known;
  }

  Setup setup(Supplier<String> methodName) {
    Setup known = setup;
    return known == null ? attach(methodName.get()) : known;
  }

  void noteUse(String methodName, CallOutcome outcome) {
    if (outcome.hasFencedStatement()) {
      usedMethods.add(methodName);
    }
  }

  void warnIfUnused(String methodName, CallOutcome outcome) {
    if (!outcome.hasFencedStatement() && !usedMethods.contains(methodName)) {
      Reporter.LOG_ONLY.report(Warning.NOTHING_FENCED, methodName);
    }
  }

  /** Prepares fenced methods and workers, or throws if they cannot be fenced. */
  public void prepare(String methodName) {
    Setup known = setup(() -> methodName);
    if (!prepared.getAndSet(true)) {
      new FencingStartup(beans).run(known, methodName);
    }
  }

  /** Prepares for code that may never be fenced, as far as the settings allow a guard table. */
  void prepareIfAllowed(String place) {
    FencingStartup startup = new FencingStartup(beans);
    if (startup.isTableRequested()) {
      try {
        prepare(place);
      } catch (LockedDeclarationException unfenceable) {
        LOGGER.log(Level.DEBUG, "Fenced calls will be refused", unfenceable);
      }
    } else if (!prepared.get()) {
      startup.createTableInMemory(() -> fencer(FencingTimeouts.defaults()));
    }
  }

  private Fencer fencer(FencingTimeouts timeouts) {
    FencingStartup startup = new FencingStartup(beans);
    Fencer.Creation creation =
        switch (startup.schemaInitialization()) {
          case ALWAYS -> Fencer.Creation.ALWAYS;
          case EMBEDDED -> Fencer.Creation.IN_MEMORY_H2;
          case NEVER -> Fencer.Creation.NEVER;
        };
    JdbcGuard guard = beans.getBeanProvider(JdbcGuard.class).getIfAvailable(JdbcGuard::create);
    return new Fencer(
        guard.table(),
        startup.declaresGuard(),
        creation,
        timeouts.idleTimeout(),
        beans.getBeanProvider(TestTransactions.class).getIfAvailable() != null);
  }

  @SuppressWarnings("ReferenceEquality") // Compares identities.
  private Setup attach(String methodName) {
    // Looking up beans may create them, so it happens outside the monitor.
    TransactionManager primary = beans.getBeanProvider(TransactionManager.class).getIfUnique();
    List<FencedManager> managers = new ArrayList<>();
    for (TransactionManager manager : singletons(TransactionManager.class)) {
      if (!(manager instanceof ConfigurableTransactionManager configurable)) {
        Reporter.LOG_ONLY.report(Warning.UNOBSERVABLE_MANAGER, manager.getClass());
      } else {
        Optional.ofNullable(describe(configurable, slots)).ifPresent(managers::add);
      }
    }
    if (managers.isEmpty()) {
      throw LockedMethod.unfenceable(
          methodName, "the application has no JDBC or JPA transaction manager with a data source");
    }
    managers.sort(Comparator.comparing(it -> it.transactionManager == primary));
    ProxyAdvice advice = new ProxyAdvice(singletons(DataSource.class));
    proxyTemplates(advice);
    FencingTimeouts timeouts =
        beans.getBeanProvider(FencingTimeouts.class).getIfAvailable(FencingTimeouts::defaults);
    Setup created =
        new Setup(
            managers,
            managers.stream().filter(it -> it.transactionManager == primary).findAny().orElse(null),
            bypassableSources(managers, advice),
            advice,
            fencer(timeouts),
            timeouts,
            beans.getBeanProvider(TestTransactions.class).getIfAvailable(() -> () -> false));
    synchronized (this) {
      if (setup == null) {
        setup = created;
      }
      return setup;
    }
  }

  private List<DataSource> bypassableSources(List<FencedManager> managers, ProxyAdvice advice) {
    Map<Object, DataSource> sources = new LinkedHashMap<>();
    managers.stream()
        .filter(it -> it.proxyBypassable)
        .forEach(it -> FencingStartup.addProxy(sources, it.source));
    singletons(DataSource.class).stream()
        .filter(Fencing::lacksProxy)
        .forEach(it -> FencingStartup.addProxy(sources, it));
    sources.values().forEach(it -> warnOfMissingProxy(it, advice));
    return List.copyOf(sources.values());
  }

  /** Finds the data sources that only a {@code JdbcTemplate} bean refers to. */
  private void proxyTemplates(ProxyAdvice advice) {
    for (JdbcTemplate template : singletons(JdbcTemplate.class)) {
      DataSource source = template.getDataSource();
      if (source != null && lacksProxy(source)) {
        DataSource proxy = DataSourceProxy.of(source);
        template.setDataSource(proxy);
        warnOfMissingProxy(proxy, advice);
      }
    }
  }

  private static boolean lacksProxy(DataSource source) {
    return DataSourceProxy.needsProxy(source) && !DataSourceProxy.isAlwaysFenced(source);
  }

  private static void warnOfMissingProxy(DataSource proxy, ProxyAdvice advice) {
    DataSource source = ((FencedDataSource) proxy).unfenced();
    String key = ObjectUtils.identityToString(source);
    Reporter.LOG_ONLY.report(
        Warning.UNPROXIED_DATA_SOURCE, key, source.getClass(), advice.of(source));
  }

  private <T> List<T> singletons(Class<T> type) {
    return singletons(beans, type);
  }

  static <T> List<T> singletons(ListableBeanFactory beans, Class<T> type) {
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type, false, true)
        .values()
        .stream()
        .distinct()
        .toList();
  }

  /**
   * Tells the manager's listener how to fence it, unless another thread or a related application
   * context has done that. Returns null if it cannot be fenced.
   */
  private static synchronized @Nullable FencedManager describe(
      ConfigurableTransactionManager manager, FencedManager.Slots slots) {
    DataSource source = TransactionConnections.dataSource(manager);
    // Without synchronization, a fenced call could not detect its caller's open transaction.
    if (source != null
        && manager instanceof AbstractPlatformTransactionManager platform
        && platform.getTransactionSynchronization()
            != AbstractPlatformTransactionManager.SYNCHRONIZATION_NEVER) {
      AtomicReference<@Nullable FencedManager> slot = slots.of(platform);
      if (slot.get() == null) {
        FencedManager fenced = new FencedManager(platform, source);
        fenced.proxyConnections();
        slot.set(fenced);
      }
      return slot.get();
    }
    // Replace the list instead of adding to it, because other threads may be iterating over it.
    var listeners = new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
    listeners.addIfAbsent(new UnsupportedManager(manager.getClass().getName()));
    manager.setTransactionExecutionListeners(listeners);
    return null;
  }

  /** Rejects fenced calls that use a manager whose commits cannot be checked. */
  private record UnsupportedManager(String type) implements TransactionExecutionListener {
    @Override
    public void beforeBegin(TransactionExecution transaction) {
      MethodCall call = MethodCall.current();
      if (call != null) {
        throw call.rejectAsUnfenceable(
            type
                + " is not a JDBC or JPA transaction manager with a data source and transaction synchronization",
            null);
      }
    }
  }
}
