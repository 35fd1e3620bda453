package dev.holdfast.spring.fence;

import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import dev.holdfast.spring.support.Switches;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Creates the application's {@link Fencing} on demand. Thread-safe; loads without spring-jdbc. */
public final class FencingSupport {
  private final Supplier<Fencing> fencing;
  private final boolean hasJdbc;
  private final boolean fencesTemplate;

  public FencingSupport(
      ConfigurableListableBeanFactory beans, Supplier<FencedManager.Slots> slots) {
    fencing = SingletonSupplier.of(() -> new Fencing(beans, slots.get()));
    hasJdbc =
        ClassUtils.isPresent(
            "org.springframework.jdbc.core.JdbcTemplate", beans.getBeanClassLoader());
    fencesTemplate = Switches.isOn(beans, Switches.FENCED_TEMPLATE);
  }

  /** Returns the fencing for a fenced method or template call, or throws if it cannot have any. */
  public Fencing of(LockedMethod method) {
    if (!fencesTemplate && !method.isAnnotated()) {
      throw LockedMethod.unfenceable(
          method.methodName(),
          "set %s=true, so that data sources get their proxies at startup"
              .formatted(Switches.FENCED_TEMPLATE));
    }
    return require(method::methodName);
  }

  /** Prepares the template's fenced calls, if the application has enabled them. */
  public void prepareTemplate() {
    if (fencesTemplate) {
      require(() -> LockedMethods.TEMPLATE).prepare(LockedMethods.TEMPLATE);
    }
  }

  private Fencing require(Supplier<String> place) {
    if (!hasJdbc) {
      throw LockedMethod.unfenceable(place.get(), "spring-jdbc is not on the class path");
    }
    return fencing.get();
  }
}
