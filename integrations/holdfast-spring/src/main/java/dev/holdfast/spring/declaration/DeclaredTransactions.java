package dev.holdfast.spring.declaration;

import dev.holdfast.spring.support.ThreadTransaction;
import java.lang.reflect.AnnotatedElement;
import java.lang.reflect.Method;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.BeanFactoryUtils;
import org.springframework.beans.factory.ListableBeanFactory;
import org.springframework.core.annotation.MergedAnnotations;
import org.springframework.core.annotation.MergedAnnotations.SearchStrategy;
import org.springframework.transaction.PlatformTransactionManager;
import org.springframework.transaction.ReactiveTransactionManager;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;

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

  /** Whether the method suspends its caller's transaction. */
  static boolean suspendsCallersTransaction(Method method, Class<?> type) {
    String propagation = propagation(method);
    if (propagation == null) {
      propagation = propagation(type);
    }
    return "REQUIRES_NEW".equals(propagation) || "NOT_SUPPORTED".equals(propagation);
  }

  /** Whether the method's transaction is read-only because of its class. Needs spring-tx. */
  public static boolean inheritsReadOnly(Method method, Class<?> type) {
    var attribute =
        new AnnotationTransactionAttributeSource(false).getTransactionAttribute(method, type);
    return attribute != null && attribute.isReadOnly() && propagation(method) == null;
  }

  /** Finds the annotations by name, because their libraries are optional. */
  private static @Nullable String propagation(AnnotatedElement element) {
    MergedAnnotations annotations = MergedAnnotations.from(element, SearchStrategy.TYPE_HIERARCHY);
    return annotations
        .get("org.springframework.transaction.annotation.Transactional")
        .getValue("propagation")
        .or(() -> annotations.get("jakarta.transaction.Transactional").getValue("value"))
        .map(Object::toString)
        .orElse(null);
  }
}
