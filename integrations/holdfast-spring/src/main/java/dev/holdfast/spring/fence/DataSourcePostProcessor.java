package dev.holdfast.spring.fence;

import dev.holdfast.spring.support.Libraries;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;
import org.springframework.util.function.SingletonSupplier;

/**
 * Proxies the application's data sources so that commits can be checked against fencing tokens, but
 * only if the application has a {@code @Locked(fenced = true)} method, or enables fenced template
 * calls. Thread-safe.
 */
public final class DataSourcePostProcessor implements BeanPostProcessor {

  private final Supplier<Boolean> hasFencedMethod;

  /** Evaluates {@code hasFencedMethod} once, when the first data source is created. */
  public DataSourcePostProcessor(BooleanSupplier hasFencedMethod) {
    this.hasFencedMethod = SingletonSupplier.of(hasFencedMethod::getAsBoolean);
  }

  boolean proxiesBeans() {
    return hasFencedMethod.get();
  }

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (Libraries.SPRING_JDBC && Libraries.JPA) {
      Jpa.proxyDataSourceOfFactory(bean, hasFencedMethod);
    }
    return bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return Libraries.SPRING_JDBC && bean instanceof DataSource source && hasFencedMethod.get()
        ? DataSourceProxy.forBean(source)
        : bean;
  }
}
