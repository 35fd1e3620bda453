package dev.holdfast.spring.startup;

import static dev.holdfast.spring.declaration.LockedMethods.TEMPLATE;

import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.fence.FencingSupport;
import org.springframework.beans.factory.SmartInitializingSingleton;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;

/** Once all singletons exist, has each bean checked and its fenced methods prepared. */
public record LockedStartup(
    ConfigurableListableBeanFactory beans, LockedMethods methods, FencingSupport fencing)
    implements SmartInitializingSingleton {

  @Override
  public void afterSingletonsInstantiated() {
    for (var bean : LockedBeans.classes(beans).entrySet()) {
      var checks = new LockedChecks(beans, bean.getKey(), bean.getValue(), methods.reporter());
      checks.run(methods, fencing).forEach(it -> fencing.of(it).prepare(it.methodName()));
    }
    // The template is lazy, so a test slice that does not use it needs no database.
    if (beans.containsSingleton(TEMPLATE)) {
      fencing.prepareTemplate();
    }
  }
}
