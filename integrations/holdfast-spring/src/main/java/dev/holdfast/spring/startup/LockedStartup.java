package dev.holdfast.spring.startup;

import static dev.holdfast.spring.declaration.LockedMethods.TEMPLATE;

import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.fence.FencedMethod;
import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.support.Switches;
import org.springframework.aop.framework.autoproxy.AutoProxyUtils;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;

/** Once all singletons exist, has each bean checked and its fenced methods prepared. */
public record LockedStartup(
    ConfigurableListableBeanFactory beans, LockedMethods methods, Reporter reporter)
    implements SmartInitializingSingleton {

  @Override
  public void afterSingletonsInstantiated() {
    for (String name : beans.getBeanDefinitionNames()) {
      Class<?> target = AutoProxyUtils.determineTargetClass(beans, name);
      if (target != null) {
        var checks = new LockedChecks(beans, name, ClassUtils.getUserClass(target), reporter);
        // A method reference would always load FencedMethod, which needs the optional spring-tx.
        for (FencedMethod method : checks.run(methods)) {
          method.prepare();
        }
      }
    }
    // The template is lazy, so a test slice that does not use it needs no database.
    if (Switches.isOn(beans, Switches.FENCED_TEMPLATE) && beans.containsSingleton(TEMPLATE)) {
      methods.fencing(TEMPLATE).prepare(TEMPLATE);
    }
  }
}
