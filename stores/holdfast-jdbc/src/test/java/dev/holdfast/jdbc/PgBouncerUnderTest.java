package dev.holdfast.jdbc;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.PgBouncer;

/** PostgreSQL behind PgBouncer in transaction mode, which the client must detect by itself. */
public final class PgBouncerUnderTest extends JdbcUnderTest {

  private final PgBouncer pooler =
      PgBouncer.inFrontOf(SharedServers.of(DatabaseProgram.POSTGRESQL));

  public PgBouncerUnderTest() {
    super(DatabaseProgram.POSTGRESQL, false);
  }

  @Override
  public String uri() {
    return tables.uriThrough(pooler.port()) + "&connectTimeout=1m";
  }

  @Override
  public void close() {
    pooler.close();
    super.close();
  }
}
