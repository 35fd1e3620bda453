package dev.holdfast.jdbc;

import dev.holdfast.testing.server.DatabaseProgram;
import dev.holdfast.testing.server.DatabaseServer;
import dev.holdfast.testing.server.PgBouncer;

/** PostgreSQL behind PgBouncer in transaction mode, which the client must detect by itself. */
public final class PgBouncerUnderTest extends JdbcUnderTest {

  private final DatabaseServer server = StoreFixture.SHARED.get(DatabaseProgram.POSTGRESQL);
  private final PgBouncer pooler = PgBouncer.inFrontOf(server);

  public PgBouncerUnderTest() {
    super(DatabaseProgram.POSTGRESQL, false);
  }

  @Override
  public String uri() {
    return super.uri().replace(":" + server.port() + "/", ":" + pooler.port() + "/");
  }

  @Override
  public void close() {
    pooler.close();
    super.close();
  }
}
