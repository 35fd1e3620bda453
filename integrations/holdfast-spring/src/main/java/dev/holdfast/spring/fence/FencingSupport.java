package dev.holdfast.spring.fence;

import dev.holdfast.spring.declaration.LockedMethod;
import dev.holdfast.spring.declaration.LockedMethods;
import java.util.function.Supplier;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.util.ClassUtils;
import org.springframework.util.function.SingletonSupplier;

/** Creates the application's {@link Fencing} on demand. Thread-safe; loads without spring-jdbc. */
public final class FencingSupport {
  private final Supplier<Fencing> fencing;
  private final boolean hasJdbc;

  public FencingSupport(
      ConfigurableListableBeanFactory beans, Supplier<FencedManager.Slots> slots) {
    fencing = SingletonSupplier.of(() -> new Fencing(beans, slots.get()));
    hasJdbc =
        ClassUtils.isPresent(
            "org.springframework.jdbc.core.JdbcTemplate", beans.getBeanClassLoader());
  }

  /** Returns the fencing for a fenced method or template call, or throws if it cannot have any. */
  public Fencing of(LockedMethod method) {
    if (!hasJdbc) {
      throw LockedMethod.unfenceable(method.methodName(), "spring-jdbc is not on the class path");
    }
    return fencing.get();
  }

  /** Creates the guard table for the template's fenced calls, if the settings allow that. */
  public void prepareTemplate() {
    if (hasJdbc) {
      fencing.get().prepareIfAllowed(LockedMethods.TEMPLATE);
    }
  }
}
