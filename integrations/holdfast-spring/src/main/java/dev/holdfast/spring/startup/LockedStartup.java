package dev.holdfast.spring.startup;

import static dev.holdfast.spring.declaration.LockedMethods.TEMPLATE;

import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.fence.FencingSupport;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Once all singletons exist, has each bean checked and its fenced methods prepared. */
public record LockedStartup(
    ConfigurableListableBeanFactory beans, LockedMethods methods, FencingSupport fencing)
    implements SmartInitializingSingleton {

  @Override
  public void afterSingletonsInstantiated() {
    for (String name : beans.getBeanDefinitionNames()) {
      Class<?> target = AutoProxyUtils.determineTargetClass(beans, name);
      if (target != null) {
        var checks =
            new LockedChecks(beans, name, ClassUtils.getUserClass(target), methods.reporter());
        for (LockedMethod method : checks.run(methods, fencing)) {
          fencing.of(method).prepare(method.methodName());
        }
      }
    }
    // The template is lazy, so a test slice that does not use it needs no database.
    if (beans.containsSingleton(TEMPLATE)) {
      fencing.prepareTemplate();
    }
  }
}
