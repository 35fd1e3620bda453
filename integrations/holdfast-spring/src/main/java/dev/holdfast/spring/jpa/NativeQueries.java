package dev.holdfast.spring.jpa;

import jakarta.persistence.Tuple;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.hibernate.engine.query.spi.NativeQueryInterpreter;
import org.hibernate.engine.spi.EntityEntry;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.engine.spi.SessionImplementor;
import org.hibernate.query.spi.DomainQueryExecutionContext;
import org.hibernate.query.sql.spi.NativeSelectQueryDefinition;
import org.hibernate.query.sql.spi.NativeSelectQueryPlan;
import org.jspecify.annotations.Nullable;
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

  private NativeQueries() {}

  static void observe(SessionFactoryImplementor factory) {
    MethodInterceptor wrapPlans =
        call -> {
          Object result = call.proceed();
          return result instanceof NativeSelectQueryPlan<?>
                  && call.getArguments()[0] instanceof NativeSelectQueryDefinition<?> query
              ? proxy(result, markResults(copiedTable(query.getSqlString())))
              : result;
        };
    // Not getService, after which the registry would keep returning the original.
    var binding = factory.getServiceRegistry().locateServiceBinding(NativeQueryInterpreter.class);
    Object original =
        Objects.requireNonNullElseGet(
            binding.getService(),
            () -> binding.getLifecycleOwner().initiateService(binding.getServiceInitiator()));
    binding.setService((NativeQueryInterpreter) proxy(original, wrapPlans));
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

  private static MethodInterceptor markResults(@Nullable String table) {
    return call ->
        call.getMethod().getName().equals("performList")
                && call.getArguments()[0] instanceof DomainQueryExecutionContext execution
                && execution.getSession() instanceof SessionImplementor session
            ? runAndMark(call, session, table)
            : call.proceed();
  }

  private static @Nullable Object runAndMark(
      MethodInvocation query, SessionImplementor session, @Nullable String table) throws Throwable {
    var context = session.getPersistenceContextInternal();
    int before = context.getNumberOfManagedEntities();
    Object result = query.proceed();
    if (context.getNumberOfManagedEntities() > before && result instanceof List<?> rows) {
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
    return result;
  }
}
