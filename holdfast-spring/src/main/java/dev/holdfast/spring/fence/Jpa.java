package dev.holdfast.spring.fence;

import jakarta.persistence.FlushModeType;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.orm.jpa.EntityManagerHolder;
import org.springframework.orm.jpa.JpaTransactionManager;
import org.springframework.transaction.TransactionManager;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Everything that needs spring-orm, which is optional. */
final class Jpa {

  private Jpa() {}

  static @Nullable DataSource dataSource(TransactionManager manager) {
    return manager instanceof JpaTransactionManager jpa ? jpa.getDataSource() : null;
  }

  /** False for COMMIT too, which is how JPA reports Hibernate's MANUAL mode. */
  static boolean flushesAutomatically(TransactionManager manager) {
    Object factory = ((JpaTransactionManager) manager).getResourceFactory();
    return TransactionSynchronizationManager.getResource(factory)
            instanceof EntityManagerHolder holder
        && holder.getEntityManager().getFlushMode() == FlushModeType.AUTO;
  }
}
