package dev.holdfast.spring.starter.setups;

import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.cfg.MultiTenancySettings;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.MultiTenantConnectionProvider;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;

/** Gives Hibernate a schema per tenant, with the connection provider that applications write. */
final class Tenants
    implements MultiTenantConnectionProvider<String>,
        CurrentTenantIdentifierResolver<String>,
        HibernatePropertiesCustomizer {

  static final String SCHEMA = "tenant";

  private final DataSource source;

  Tenants(DataSource source) {
    this.source = source;
  }

  @Override
  public void customize(Map<String, Object> properties) {
    properties.put(MultiTenancySettings.MULTI_TENANT_CONNECTION_PROVIDER, this);
    properties.put(MultiTenancySettings.MULTI_TENANT_IDENTIFIER_RESOLVER, this);
  }

  @Override
  public Connection getConnection(String tenant) throws SQLException {
    Connection connection = getAnyConnection();
    connection.setSchema(tenant);
    return connection;
  }

  /** Has no {@code finally} block, so the connection leaks if {@code setSchema} throws. */
  @Override
  public void releaseConnection(String tenant, Connection connection) throws SQLException {
    connection.setSchema("public");
    connection.close();
  }

  @Override
  public Connection getAnyConnection() throws SQLException {
    return source.getConnection();
  }

  @Override
  public void releaseAnyConnection(Connection connection) throws SQLException {
    connection.close();
  }

  @Override
  public boolean supportsAggressiveRelease() {
    return false;
  }

  @Override
  public String resolveCurrentTenantIdentifier() {
    return SCHEMA;
  }

  @Override
  public boolean validateExistingCurrentSessions() {
    return false;
  }

  @Override
  public boolean isUnwrappableAs(Class<?> type) {
    return false;
  }

  @Override
  public <T> T unwrap(Class<T> type) {
    throw new UnsupportedOperationException();
  }
}
