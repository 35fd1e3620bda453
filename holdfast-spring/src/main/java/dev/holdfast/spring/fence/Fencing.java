package dev.holdfast.spring.fence;

import dev.holdfast.guard.jdbc.JdbcGuard;
import dev.holdfast.spring.FencingSettings;
import dev.holdfast.spring.FencingSettings.InitializeSchema;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CopyOnWriteArrayList;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.jdbc.datasource.DataSourceTransactionManager;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.transaction.ConfigurableTransactionManager;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.TransactionExecution;
import org.springframework.transaction.TransactionExecutionListener;
import org.springframework.transaction.TransactionManager;
import org.springframework.util.ClassUtils;

/**
 * Attaches fencing to an application's transaction managers. Created for the first fenced method,
 * so other applications are left untouched. Thread-safe.
 */
public final class Fencing {

  private static final boolean JPA =
      ClassUtils.isPresent(
              "org.springframework.orm.jpa.JpaTransactionManager", Fencing.class.getClassLoader())
          && ClassUtils.isPresent(
              "jakarta.persistence.EntityManager", Fencing.class.getClassLoader());

  /**
   * What the application has.
   *
   * @param all one for each JDBC or JPA transaction manager
   * @param primary that of the only or primary manager
   * @param sources every data source, with or without a manager
   */
  record Databases(
      List<FencedDatabase> all, Optional<FencedDatabase> primary, Set<DataSource> sources) {}

  private final ListableBeanFactory beans;

  // Per application context: each has listeners of its own, which must see only its calls.
  @SuppressWarnings("ThreadLocalUsage")
  private final ThreadLocal<@Nullable Fence> current = new ThreadLocal<>();

  // Written once, under this object's monitor.
  private volatile @Nullable Databases databases;

  /** Looks up no beans yet. */
  public Fencing(ListableBeanFactory beans) {
    this.beans = beans;
  }

  /** The calling thread's innermost fenced call. */
  @Nullable Fence current() {
    return current.get();
  }

  void setCurrent(@Nullable Fence fence) {
    current.set(fence);
  }

  Databases databases(String where) {
    Databases known = databases;
    return known == null ? attach(where) : known;
  }

  private Databases attach(String where) {
    // Looking up beans may create them, so it happens outside the monitor.
    TransactionManager primary = beans.getBeanProvider(TransactionManager.class).getIfUnique();
    Map<ConfigurableTransactionManager, TransactionExecutionListener> listeners = new HashMap<>();
    List<FencedDatabase> all = new ArrayList<>();
    Set<DataSource> sources = new HashSet<>(singletons(DataSource.class));
    // Such a wrapper may hand out the connection of its target's transaction.
    sources.removeIf(DelegatingDataSource.class::isInstance);
    for (TransactionManager manager : singletons(TransactionManager.class)) {
      if (manager instanceof ConfigurableTransactionManager configurable) {
        FencedDatabase database = database(manager);
        listeners.put(configurable, database == null ? new Unsupported(manager) : database);
        if (database != null) {
          all.add(database);
          sources.add(database.source());
        }
      }
    }
    if (all.isEmpty()) {
      throw FencedMethod.refusal(
          where, "the application has no JDBC or JPA transaction manager with a data source");
    }
    synchronized (this) {
      if (databases == null) {
        listeners.forEach(Fencing::addListener);
        databases =
            new Databases(
                all, all.stream().filter(it -> it.manager() == primary).findAny(), sources);
      }
      return databases;
    }
  }

  private <T> List<T> singletons(Class<T> type) {
    return BeanFactoryUtils.beansOfTypeIncludingAncestors(beans, type, false, true)
        .values()
        .stream()
        .distinct()
        .toList();
  }

  private @Nullable FencedDatabase database(TransactionManager manager) {
    DataSource source =
        manager instanceof DataSourceTransactionManager jdbc
            ? jdbc.getDataSource()
            : JPA ? Jpa.dataSource(manager) : null;
    if (source == null) {
      return null;
    }
    JdbcGuard guard = beans.getBeanProvider(JdbcGuard.class).getIfAvailable(JdbcGuard::create);
    FencingSettings settings =
        beans
            .getBeanProvider(FencingSettings.class)
            .getIfAvailable(() -> new FencingSettings(InitializeSchema.EMBEDDED));
    return new FencedDatabase(
        this,
        (PlatformTransactionManager) manager,
        source,
        new GuardTable(source, guard, settings.initializeSchema()));
  }

  /** Replaces the list, which other threads may be iterating over. */
  private static void addListener(
      ConfigurableTransactionManager manager, TransactionExecutionListener listener) {
    List<TransactionExecutionListener> listeners =
        new CopyOnWriteArrayList<>(manager.getTransactionExecutionListeners());
    listeners.add(listener);
    manager.setTransactionExecutionListeners(listeners);
  }

  /** Keeps fenced methods away from a manager whose transactions cannot be checked. */
  private final class Unsupported implements TransactionExecutionListener {

    private final String type;

    Unsupported(TransactionManager manager) {
      this.type = manager.getClass().getName();
    }

    @Override
    public void beforeBegin(TransactionExecution transaction) {
      Fence fence = current();
      if (fence != null) {
        throw fence.refusal(type + " is not a JDBC or JPA transaction manager with a data source");
      }
    }
  }
}
