package dev.holdfast.spring.starter.fenced;

import dev.holdfast.guard.testing.Tenancy;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Map;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.context.support.GenericApplicationContext;
import org.springframework.orm.jpa.LocalContainerEntityManagerFactoryBean;

/** Gives Hibernate connections of the data source bean, with a tenant selected. */
@SuppressWarnings("serial") // Never serialized.
final class TenantProvider extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String>
    implements CurrentTenantIdentifierResolver<String> {

  private final DataSource source;
  private final Tenancy tenancy;

  private TenantProvider(DataSource source, Tenancy tenancy) {
    this.source = source;
    this.tenancy = tenancy;
  }

  static void install(GenericApplicationContext app, Tenancy tenancy) {
    app.getBeanFactory()
        .addBeanPostProcessor(
            new BeanPostProcessor() {
              @Override
              public Object postProcessBeforeInitialization(Object bean, String name) {
                if (bean instanceof LocalContainerEntityManagerFactoryBean factory) {
                  var provider = new TenantProvider(app.getBean(DataSource.class), tenancy);
                  factory.setJpaPropertyMap(
                      Map.of(
                          "hibernate.multi_tenant_connection_provider", provider,
                          "hibernate.tenant_identifier_resolver", provider));
                }
                return bean;
              }
            });
  }

  @Override
  public Connection getConnection(String tenant) throws SQLException {
    Connection connection = source.getConnection();
    tenancy.select(connection);
    return connection;
  }

  @Override
  public void releaseConnection(String tenant, Connection connection) throws SQLException {
    tenancy.release(connection);
  }

  @Override
  protected DataSource selectAnyDataSource() {
    return source;
  }

  @Override
  protected DataSource selectDataSource(String tenant) {
    return source;
  }

  @Override
  public String resolveCurrentTenantIdentifier() {
    return "1";
  }

  @Override
  public boolean validateExistingCurrentSessions() {
    return false;
  }
}
