package dev.holdfast.spring.test;

import dev.holdfast.spring.fence.TestTransactions;
import org.springframework.boot.autoconfigure.AutoConfiguration;
import org.springframework.boot.autoconfigure.condition.ConditionalOnClass;
import org.springframework.boot.autoconfigure.condition.ConditionalOnMissingBean;
import org.springframework.context.annotation.Bean;
import org.springframework.test.context.transaction.TestTransaction;

/**
 * Lets fenced methods join the transaction of a {@code @Transactional} test, so that its rollback
 * undoes their writes. This applies to any store, also with {@code holdfast.test.memory=false}.
 *
 * <p>Such a method takes its lock, but its token is not checked, so it returns normally after a
 * loss. With {@code release = AFTER_TRANSACTION}, the lock stays held until the test's transaction
 * ends.
 */
@AutoConfiguration
@ConditionalOnClass(
    name = {
      "org.springframework.test.context.transaction.TestTransaction",
      "org.springframework.transaction.TransactionStatus"
    })
class TestTransactionsAutoConfiguration {

  @Bean
  @ConditionalOnMissingBean
  TestTransactions holdfastTestTransactions() {
    return () -> TestTransaction.isActive() && !TestThreadListener.isStartedByTest();
  }
}
