package dev.holdfast.spring.starter.fenced;

import dev.holdfast.spring.HoldfastTemplate;
import java.util.List;
import org.aopalliance.intercept.MethodInterceptor;
import org.aopalliance.intercept.MethodInvocation;
import org.springframework.aop.framework.ProxyFactory;
import org.springframework.transaction.TransactionDefinition;
import org.springframework.transaction.annotation.AnnotationTransactionAttributeSource;
import org.springframework.transaction.support.TransactionTemplate;

/** The ways to fence the methods of a {@link Service}. Earlier releases have only the first. */
enum Front {
  ANNOTATION,
  /** The template's work calls a bean, which has the {@code @Transactional} declarations. */
  TEMPLATE_AROUND_BEAN,
  /** The template gets each method's declaration through {@code inTransaction}. */
  TEMPLATE_IN_TRANSACTION;

  static final List<Front> TEMPLATES = List.of(TEMPLATE_AROUND_BEAN, TEMPLATE_IN_TRANSACTION);

  Service service(Bank bank) {
    if (this == ANNOTATION) {
      return bank.context.getBean(Service.Fenced.class);
    }
    ProxyFactory proxies =
        new ProxyFactory(
            this == TEMPLATE_AROUND_BEAN
                ? bank.context.getBean(Service.Unlocked.class)
                : new Service.Unlocked());
    proxies.setProxyTargetClass(true);
    proxies.addAdvice((MethodInterceptor) invocation -> callTemplate(bank, invocation));
    return (Service) proxies.getProxy();
  }

  private Object callTemplate(Bank bank, MethodInvocation invocation) throws Throwable {
    String name = (String) invocation.getArguments()[0];
    HoldfastTemplate.Call call = bank.context.getBean(HoldfastTemplate.class).lock(name).fenced();
    TransactionDefinition declared =
        new AnnotationTransactionAttributeSource()
            .getTransactionAttribute(invocation.getMethod(), Service.class);
    if (this == TEMPLATE_IN_TRANSACTION && declared != null) {
      call = call.inTransaction(new TransactionTemplate(bank.manager, declared));
    }
    return call.callChecked(invocation::proceed);
  }
}
