package dev.holdfast.spring.starter.libraries;

import com.arjuna.ats.arjuna.common.ObjectStoreEnvironmentBean;
import com.arjuna.ats.arjuna.common.arjPropertyManager;
import com.arjuna.ats.internal.arjuna.objectstore.VolatileStore;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionManagerImple;
import com.arjuna.ats.internal.jta.transaction.arjunacore.TransactionSynchronizationRegistryImple;
import com.arjuna.common.internal.util.propertyservice.BeanPopulator;
import dev.holdfast.testing.server.DatabaseProgram;
import io.agroal.api.AgroalDataSource;
import io.agroal.api.configuration.supplier.AgroalDataSourceConfigurationSupplier;
import io.agroal.narayana.NarayanaTransactionIntegration;
import jakarta.transaction.TransactionManager;
import java.sql.SQLException;

/** Narayana and Agroal, as in Quarkus. */
final class Jta {

  static final TransactionManager MANAGER = startInMemory();

  private Jta() {}

  private static TransactionManager startInMemory() {
    arjPropertyManager.getCoordinatorEnvironmentBean().setTransactionStatusManagerEnable(false);
    BeanPopulator.getDefaultInstance(ObjectStoreEnvironmentBean.class)
        .setObjectStoreType(VolatileStore.class.getName());
    return new TransactionManagerImple();
  }

  static AgroalDataSource pool(DatabaseProgram program, AccountDatabase database, boolean xa)
      throws SQLException {
    var configuration = new AgroalDataSourceConfigurationSupplier();
    var factory =
        configuration
            .connectionPoolConfiguration()
            .maxSize(8)
            .transactionIntegration(
                new NarayanaTransactionIntegration(
                    MANAGER, new TransactionSynchronizationRegistryImple()))
            .connectionFactoryConfiguration()
            .jdbcUrl(database.url());
    if (xa) {
      factory.connectionProviderClassName(
          switch (program) {
            case POSTGRESQL -> "org.postgresql.xa.PGXADataSource";
            case MARIADB -> "org.mariadb.jdbc.MariaDbDataSource";
            case MYSQL -> "com.mysql.cj.jdbc.MysqlXADataSource";
          });
    }
    return AgroalDataSource.from(configuration);
  }
}
