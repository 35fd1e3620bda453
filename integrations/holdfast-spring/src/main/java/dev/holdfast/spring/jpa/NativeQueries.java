package dev.holdfast.spring.jpa;

import jakarta.persistence.Tuple;
import java.lang.reflect.Field;
import java.util.Arrays;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hibernate.engine.query.spi.NativeQueryInterpreter;
import org.hibernate.engine.query.spi.NativeQueryInterpreterInitiator;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.query.spi.DomainQueryExecutionContext;
import org.hibernate.query.sql.spi.NativeSelectQueryDefinition;
import org.hibernate.query.sql.spi.NativeSelectQueryPlan;
import org.jspecify.annotations.Nullable;
import org.springframework.aop.framework.Advised;
import org.springframework.aop.framework.ProxyFactory;

/**
 * Marks the entities that a native query may have computed. Such an entity can differ from its row
 * although nobody wrote, and Hibernate does not record where an entity came from.
 */
final class NativeQueries {

  /** Groups: the select list, the first table without its schema, and that table's alias. */
  private static final Pattern SELECT =
      Pattern.compile(
          "(?is)\\s*select\\s+(?:distinct\\s+)?(.+?)\\s+from\\s+(?:\\w+\\.)*(\\w+)"
              + "(?:\\s+(?:as\\s+)?(\\w+))?(?!.*\\bunion\\b)");

  private static final MethodInterceptor WRAP_PLAN = NativeQueries::wrapPlan;

  private NativeQueries() {}

  /**
   * Wraps the interpreter of a factory that is being built, before the factory copies it to a final
   * field. Until the activation, the wrapper only passes calls on.
   *
   * @param active if false, an application's own interpreter is left alone, since it may be cast
   */
  static void install(SessionFactoryImplementor factory, boolean active) {
    // Not getService, after which the registry would keep returning the original.
    var binding = factory.getServiceRegistry().locateServiceBinding(NativeQueryInterpreter.class);
    boolean created = binding.getService() != null;
    if (!active
        && (created
            || !(binding.getServiceInitiator() instanceof NativeQueryInterpreterInitiator))) {
      return;
    }
    if (!created) {
      var registry = binding.getLifecycleOwner();
      binding.setService(registry.initiateService(binding.getServiceInitiator()));
      registry.injectDependencies(binding);
      registry.configureService(binding);
      registry.startService(binding);
    }
    binding.setService(wrap(binding.getService()));
  }

  /** Starts to observe a factory that was built before the activation. */
  static void observeBuilt(SessionFactoryImplementor factory) throws ReflectiveOperationException {
    var engine = factory.getQueryEngine();
    NativeQueryInterpreter interpreter = engine.getNativeQueryInterpreter();
    if (!(interpreter instanceof Advised proxy && proxy.indexOf(WRAP_PLAN) >= 0)) {
      // Other code has replaced or fetched the service, and Hibernate has no SPI to change it now.
      Field field = engine.getClass().getDeclaredField("nativeQueryInterpreter");
      field.setAccessible(true);
      field.set(engine, wrap(interpreter));
    }
    // This only empties the cache, whose plans are not wrapped.
    engine.getInterpretationCache().close();
  }

  private static NativeQueryInterpreter wrap(Object original) {
    return (NativeQueryInterpreter) proxy(original, WRAP_PLAN);
  }

  private static @Nullable Object wrapPlan(MethodInvocation call) throws Throwable {
    Object result = call.proceed();
    try {
      if (HibernateIntegrator.isActive()
          && result instanceof NativeSelectQueryPlan<?>
          && call.getArguments()[0] instanceof NativeSelectQueryDefinition<?> query) {
        String table = copiedTable(query.getSqlString());
        return proxy(result, execution -> runAndMark(execution, table));
      }
    } catch (LinkageError incompatible) {
      HibernateIntegrator.reportFailure(incompatible);
    }
    return result;
  }

  private static Object proxy(Object target, MethodInterceptor interceptor) {
    ProxyFactory factory = new ProxyFactory(target);
    factory.addAdvice(interceptor);
    return factory.getProxy(NativeQueries.class.getClassLoader());
  }

  /** Returns the table if the query selects nothing but columns of it, and otherwise null. */
  private static @Nullable String copiedTable(String sql) {
    Matcher select = SELECT.matcher(sql.replaceAll("[\"`{}]", ""));
    if (!select.lookingAt()) {
      return null;
    }
    Pattern column =
        Pattern.compile(
            "(?i)\\s*((%s|%s)\\.)?(\\*|[a-z_]\\w*)\\s*"
                .formatted(select.group(2), select.group(3)));
    return Arrays.stream(select.group(1).split(",")).allMatch(column.asMatchPredicate())
        ? select.group(2)
        : null;
  }

  private static @Nullable Object runAndMark(MethodInvocation call, @Nullable String table)
      throws Throwable {
    SessionImplementor session = null;
    int before = 0;
    try {
      if (call.getMethod().getName().equals("performList")
          && call.getArguments()[0] instanceof DomainQueryExecutionContext execution
          && execution.getSession() instanceof SessionImplementor stateful) {
        before = stateful.getPersistenceContextInternal().getNumberOfManagedEntities();
        session = stateful;
      }
    } catch (LinkageError incompatible) {
      HibernateIntegrator.reportFailure(incompatible);
    }
    Object result = call.proceed();
    try {
      if (session != null && result instanceof List<?> rows) {
        mark(session, before, rows, table);
      }
    } catch (LinkageError incompatible) {
      HibernateIntegrator.reportFailure(incompatible);
    }
    return result;
  }

  private static void mark(
      SessionImplementor session, int before, List<?> rows, @Nullable String table) {
    var context = session.getPersistenceContextInternal();
    if (context.getNumberOfManagedEntities() > before) {
      // The new entities come last. The query did not change those that were already managed.
      var managed = context.reentrantSafeEntityEntries();
      Set<Object> returned = Values.identitySet();
      rows.stream()
          .map(row -> row instanceof Tuple tuple ? tuple.toArray() : row)
          .forEach(row -> Values.flatten(row).forEach(returned::add));
      for (int i = before; i < managed.length; i++) {
        EntityEntry entry = managed[i].getValue();
        String own = entry.getPersister().getMappedTableDetails().getTableName();
        if (returned.contains(managed[i].getKey())
            && !own.substring(own.lastIndexOf('.') + 1)
                .replaceAll("[\"`]", "")
                .equalsIgnoreCase(table)) {
          SessionRefresh.of(session).markComputed(entry);
        }
      }
    }
  }
}
