package dev.holdfast.jdbc;

import dev.holdfast.jdbc.store.JdbcStoreProvider;
import dev.holdfast.spi.LockStore;
import dev.holdfast.spi.StoreContext;
import dev.holdfast.testing.server.DatabaseProgram;
import java.sql.SQLException;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/** Creates stores on one set of tables, for tests in other packages. */
public final class SpiStores implements AutoCloseable {

  private final StoreFixture database;

  public SpiStores(DatabaseProgram program) {
    database = new StoreFixture(program);
  }

  public LockStore create(StoreContext context, UnaryOperator<DataSource> wrapper)
      throws SQLException {
    return new JdbcStoreProvider(wrapper.apply(database.dataSource()))
        .create(database.dataSourceAddress(), context);
  }

  @Override
  public void close() {
    database.close();
  }
}
