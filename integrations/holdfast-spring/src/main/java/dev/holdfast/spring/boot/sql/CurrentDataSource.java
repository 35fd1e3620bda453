package dev.holdfast.spring.boot.sql;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.util.ClassUtils;

/**
 * Copies the application's data source again for each connection, because applications change its
 * settings and replace its target at run time. Thread-safe.
 */
final class CurrentDataSource implements ConnectingDataSource {

  private final Supplier<DataSource> copies;
  private final LockTables tables;
  private final @Nullable ClassLoader loader = ClassUtils.getDefaultClassLoader();

  /** Makes a first copy, so that unusable settings fail the startup. */
  CurrentDataSource(Supplier<DataSource> copies, LockTables tables) {
    this.copies = copies;
    this.tables = tables;
    var _ = copies.get();
  }

  @Override
  public Connection getConnection() throws SQLException {
    return tables.open(copy(), DataSource::getConnection);
  }

  @Override
  public Connection getConnection(@Nullable String user, @Nullable String password)
      throws SQLException {
    return tables.open(copy(), source -> source.getConnection(user, password));
  }

  private DataSource copy() throws SQLException {
    // A connecting thread inherits its class loader from any caller, which may not see the driver.
    Thread thread = Thread.currentThread();
    ClassLoader inherited = thread.getContextClassLoader();
    thread.setContextClassLoader(loader);
    try {
      return copies.get();
    } catch (HoldfastConfigurationException unusable) {
      // The store shows only the first line. 0A000 tells it that a retry cannot help.
      String advice = unusable.getMessage() + " " + unusable.action();
      throw new SQLException(advice.replaceAll("\\s+", " "), "0A000");
    } finally {
      thread.setContextClassLoader(inherited);
    }
  }
}
