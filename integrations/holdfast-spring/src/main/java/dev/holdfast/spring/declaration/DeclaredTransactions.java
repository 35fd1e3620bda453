package dev.holdfast.spring.declaration;

import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.AnnotatedElementUtils;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.interceptor.TransactionAttribute;

/**
 * What an application's beans and annotations say about a method's transactions. This class loads
 * without spring-tx.
 */
public final class DeclaredTransactions {

  private DeclaredTransactions() {}

  /** Whether the application has transaction managers, but none that binds to a thread. */
  static boolean areAllReactive(ListableBeanFactory beans) {
    return ThreadTransaction.SPRING_TX_PRESENT
        && hasBean(beans, ReactiveTransactionManager.class)
        && !hasBean(beans, PlatformTransactionManager.class);
  }

  private static boolean hasBean(ListableBeanFactory beans, Class<?> type) {
    return BeanFactoryUtils.beanNamesForTypeIncludingAncestors(beans, type, true, false).length > 0;
  }

  /** The method's propagation, as a constant of {@code TransactionDefinition}. */
  static int propagation(Method method, Class<?> type) {
    var declared = ThreadTransaction.SPRING_TX_PRESENT ? attribute(method, type) : null;
    return declared == null
        ? TransactionDefinition.PROPAGATION_SUPPORTS
        : declared.getPropagationBehavior();
  }

  private static @Nullable TransactionAttribute attribute(Method method, Class<?> type) {
    return new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
  }

  /** Whether the method's transaction is read-only because of its class. Needs spring-tx. */
  public static boolean inheritsReadOnly(Method method, Class<?> type) {
    var attribute = attribute(method, type);
    // A method's own Jakarta annotation is never read-only.
    return attribute != null
        && attribute.isReadOnly()
        && !AnnotatedElementUtils.hasAnnotation(method, Transactional.class);
  }
}
