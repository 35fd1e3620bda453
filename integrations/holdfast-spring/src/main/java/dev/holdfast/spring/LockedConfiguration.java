package dev.holdfast.spring;

import dev.holdfast.spring.advice.AdvicePostProcessor;
import dev.holdfast.spring.cycle.EarlyProxyPostProcessor;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.fence.DataSourcePostProcessor;
import dev.holdfast.spring.fence.FencingSupport;
import dev.holdfast.spring.held.ClosingThread;
import dev.holdfast.spring.held.EarlyReleases;
import dev.holdfast.spring.held.TransactionManagerPostProcessor;
import dev.holdfast.spring.intercept.LockedAdvisor;
import dev.holdfast.spring.intercept.LockedInterceptor;
import dev.holdfast.spring.jpa.PersistenceContexts;
import dev.holdfast.spring.partition.PartitionMembers;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.shutdown.ClientShutdown;
import dev.holdfast.spring.shutdown.GuardedCalls;
import dev.holdfast.spring.startup.LockedBeans;
import dev.holdfast.spring.startup.LockedStartup;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.context.annotation.Import;
import org.springframework.context.annotation.Role;

/**
 * The infrastructure beans for {@link Locked}. Application beans are resolved lazily, because the
 * advice is created before most of them.
 */
@Configuration(proxyBeanMethods = false)
@Role(BeanDefinition.ROLE_INFRASTRUCTURE)
@Import(HoldfastTemplate.class) // Its full name is its bean name, which collides with no other.
class LockedConfiguration {

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LockedMethods holdfastLockedMethods(ConfigurableListableBeanFactory factory) {
    Reporter.forgetAll();
    PersistenceContexts.observeIf(() -> LockedBeans.declaresLocked(factory));
    return new LockedMethods(factory);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static DataSourcePostProcessor holdfastDataSourcePostProcessor() {
    return new DataSourcePostProcessor();
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static FencingSupport holdfastFencingSupport(ConfigurableListableBeanFactory factory) {
    return new FencingSupport(factory, TransactionManagerPostProcessor::slots);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ClosingThread holdfastClosingThread(ConfigurableApplicationContext context) {
    return new ClosingThread(context);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static EarlyReleases holdfastEarlyReleases(ConfigurableListableBeanFactory factory) {
    return new EarlyReleases(Reporter.of(factory));
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static TransactionManagerPostProcessor holdfastTransactionManagerPostProcessor(
      ConfigurableListableBeanFactory factory) {
    return new TransactionManagerPostProcessor(factory);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static GuardedCalls holdfastGuardedCalls(ObjectProvider<LockedSettings> settings) {
    return new GuardedCalls(
        () -> settings.getIfAvailable(LockedSettings::defaults).shutdownTimeout());
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static PartitionMembers holdfastPartitionMembers(
      ConfigurableApplicationContext context, GuardedCalls calls) {
    return new PartitionMembers(context, calls);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LockedInterceptor holdfastLockedInterceptor(
      ConfigurableListableBeanFactory factory,
      LockedMethods methods,
      FencingSupport fencing,
      GuardedCalls calls) {
    return new LockedInterceptor(factory, methods, fencing, calls);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LockedAdvisor holdfastLockedAdvisor(
      LockedInterceptor interceptor, ObjectProvider<LockedSettings> settings) {
    return new LockedAdvisor(
        interceptor, () -> settings.getIfAvailable(LockedSettings::defaults).order());
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static LockedStartup holdfastLockedChecks(
      ConfigurableListableBeanFactory factory, LockedMethods methods, FencingSupport fencing) {
    return new LockedStartup(factory, methods, fencing);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static EarlyProxyPostProcessor holdfastEarlyProxyPostProcessor(
      ConfigurableApplicationContext context) {
    return new EarlyProxyPostProcessor(context);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static AdvicePostProcessor holdfastRetryOrder(ConfigurableListableBeanFactory factory) {
    return new AdvicePostProcessor(factory);
  }

  @Bean
  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static ClientShutdown holdfastClientShutdown(
      ConfigurableListableBeanFactory factory,
      GuardedCalls calls,
      ObjectProvider<LockedInterceptor> interceptor) {
    return new ClientShutdown(
        factory,
        calls,
        LockedAdvisor.class::isInstance,
        () -> interceptor.getObject().rememberBeans());
  }
}
