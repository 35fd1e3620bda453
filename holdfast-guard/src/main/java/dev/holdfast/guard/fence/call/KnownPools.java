package dev.holdfast.guard.fence.call;

import java.lang.reflect.Proxy;
import java.sql.Connection;
import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.Pattern;
import javax.sql.DataSource;

/**
 * Recognizes the connections of pools that lend each to one borrower, and never commit while it is
 * lent. Any other connection may belong to a wrapper that does.
 */
public final class KnownPools {

  private static final List<String> PACKAGES =
      List.of(
          "com.alibaba.druid.pool.",
          "com.mchange.v2.c3p0.",
          "com.zaxxer.hikari.",
          "io.agroal.pool.",
          "oracle.ucp.",
          "org.apache.commons.dbcp2.",
          "org.apache.tomcat.",
          "org.vibur.");

  /** These run no code of the application when they lend a connection. A subclass may. */
  private static final Set<String> WITHOUT_HOOKS =
      Set.of("com.zaxxer.hikari.HikariDataSource", "org.apache.commons.dbcp2.BasicDataSource");

  /** Includes the subclasses in Druid's Boot starters, but no generated proxy. */
  private static final Pattern DRUID = Pattern.compile("com\\.alibaba\\.druid\\.[\\w.]++");

  private KnownPools() {}

  /** Whether nothing can have prepared the data source's connections for one borrower. */
  static boolean lendsUnprepared(DataSource source) {
    return WITHOUT_HOOKS.contains(source.getClass().getName())
        || (isDruids(source) && druidHasNoHooks(source));
  }

  /** Its filters, its checker and its validation query can each run a SET LOCAL at every loan. */
  private static boolean druidHasNoHooks(DataSource pool) {
    try {
      Class<?> type = pool.getClass();
      List<?> filters = (List<?>) type.getMethod("getProxyFilters").invoke(pool);
      Object checker = type.getMethod("getValidConnectionChecker").invoke(pool);
      Object query = type.getMethod("getValidationQuery").invoke(pool);
      return filters.stream().allMatch(KnownPools::isDruids)
          && (checker == null || isDruids(checker))
          && !String.valueOf(query).toLowerCase(Locale.ROOT).contains("set");
    } catch (ReflectiveOperationException notThePool) {
      return false;
    }
  }

  private static boolean isDruids(Object object) {
    return DRUID.matcher(object.getClass().getName()).matches();
  }

  public static boolean lendsExclusively(
      Framework framework, DataSource source, Connection connection) {
    Object handler =
        Proxy.isProxyClass(connection.getClass())
            ? Proxy.getInvocationHandler(connection)
            : connection;
    return !framework.lendsAgain(source)
        && PACKAGES.stream().anyMatch(handler.getClass().getName()::startsWith);
  }
}
