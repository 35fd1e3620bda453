package dev.holdfast.spring.fence;

import dev.holdfast.spring.support.Libraries;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Proxies the application's data sources so that commits can be checked against fencing tokens, but
 * only if the application has a {@code @Locked(fenced = true)} method, or enables fenced template
 * calls. Thread-safe.
 *
 * @param hasFencedMethod first asked when a data source is created
 */
public record DataSourcePostProcessor(Supplier<Boolean> hasFencedMethod)
    implements BeanPostProcessor {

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
