package dev.holdfast.spring.fence;

import dev.holdfast.spring.support.Libraries;
import javax.sql.DataSource;
import org.springframework.beans.factory.config.BeanPostProcessor;

/**
 * Proxies the application's data sources, so that commits under a lock can be checked. Stateless.
 */
public final class DataSourcePostProcessor implements BeanPostProcessor {

  @Override
  public Object postProcessBeforeInitialization(Object bean, String name) {
    if (Libraries.SPRING_JDBC && Libraries.JPA) {
      Jpa.proxyDataSourceOfFactory(bean);
    }
    return bean;
  }

  @Override
  public Object postProcessAfterInitialization(Object bean, String name) {
    return Libraries.SPRING_JDBC && bean instanceof DataSource source
        ? DataSourceProxy.forBean(source)
        : bean;
  }
}
