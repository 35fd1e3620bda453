package dev.holdfast.spring.jpa;

import org.mybatis.spring.SqlSessionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Everything that needs MyBatis, which is optional. */
final class MyBatisSessions {

  private MyBatisSessions() {}

  /** A session that is bound to the caller's scope repeats the results of its earlier queries. */
  static void clearCaches() {
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      if (resource instanceof SqlSessionHolder holder) {
        holder.getSqlSession().clearCache();
      }
    }
  }
}
