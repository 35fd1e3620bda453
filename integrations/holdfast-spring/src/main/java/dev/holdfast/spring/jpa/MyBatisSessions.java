package dev.holdfast.spring.jpa;

import org.mybatis.spring.SqlSessionHolder;
import org.springframework.transaction.support.TransactionSynchronizationManager;

/** Isolates all uses of MyBatis, which is an optional dependency. */
final class MyBatisSessions {

  private MyBatisSessions() {}

  /**
   * Clears the caches of the sessions bound to this thread, which would otherwise return stale
   * results for repeated queries.
   */
  static void clearCaches() {
    for (Object resource : TransactionSynchronizationManager.getResourceMap().values()) {
      if (resource instanceof SqlSessionHolder holder) {
        holder.getSqlSession().clearCache();
      }
    }
  }
}
