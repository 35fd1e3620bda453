package dev.holdfast.jdbc.store;

import dev.holdfast.jdbc.connection.ConnectionSource;
import dev.holdfast.jdbc.connection.Connector;
import dev.holdfast.jdbc.connection.DriverSource;
import dev.holdfast.jdbc.connection.JdbcOptions;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.LockStoreProvider;
import dev.holdfast.spi.StoreAddress;
import dev.holdfast.spi.StoreContext;
import java.util.Set;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;

/**
 * Keeps locks in PostgreSQL, MariaDB or MySQL.
 *
 * <p>Addresses: {@code postgresql://user:password@host:5432/database}, {@code mariadb://…} and
 * {@code mysql://…}, each also as a JDBC URL. The application supplies the driver. For a {@code
 * DataSource}, see {@code JdbcLocks}.
 */
public final class JdbcStoreProvider implements LockStoreProvider {

  private static final String CREATION_ADVICE = "add the option createTables=true";

  private final @Nullable DataSource dataSource;
  private final String creationAdvice;

  /** Creates the provider. Called by {@link java.util.ServiceLoader}. */
  public JdbcStoreProvider() {
    this(null);
  }

  /** Creates a provider for a data source, or for addresses if that is null. */
  public JdbcStoreProvider(@Nullable DataSource dataSource) {
    this(dataSource, CREATION_ADVICE);
  }

  /**
   * Creates a provider for a framework that has its own setting for {@code createTables}.
   *
   * @param dataSource the one given to {@code JdbcLocks}; null for a client with an address
   * @param creationAdvice what the error about a missing table advises, as in "set x=true"
   */
  public JdbcStoreProvider(@Nullable DataSource dataSource, String creationAdvice) {
    this.dataSource = dataSource;
    this.creationAdvice = creationAdvice;
  }

  @Override
  public Set<String> schemes() {
    return dataSource == null
        ? Set.of("postgresql", "postgres", "mariadb", "mysql")
        : Set.of(JdbcOptions.DATA_SOURCE_SCHEME);
  }

  @Override
  public LockStore create(StoreAddress address, StoreContext context) {
    if (context.tls().isPresent()) {
      throw new IllegalArgumentException(
          "The SQL store takes no certificates from the builder; use the JDBC driver's TLS options");
    }
    JdbcOptions options = new JdbcOptions(address);
    ConnectionSource source =
        dataSource == null
            ? new DriverSource(options, context.clientName())
            : ConnectionSource.of(dataSource);
    return new JdbcStore(new Connector(source, options, context, creationAdvice));
  }
}
