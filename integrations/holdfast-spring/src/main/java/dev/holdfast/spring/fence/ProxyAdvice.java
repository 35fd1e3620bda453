package dev.holdfast.spring.fence;

import dev.holdfast.spring.support.ClassProxies;
import java.util.List;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.jdbc.datasource.DelegatingDataSource;
import org.springframework.jdbc.datasource.TransactionAwareDataSourceProxy;

/**
 * Says why a data source has no proxy, and what would give it one. Immutable.
 *
 * @param beans the application's data source beans
 */
record ProxyAdvice(List<DataSource> beans) {

  static final String DECLARE_BEAN =
      "Declare the data source as a bean of a class that is not final";

  private static final String WRAP_BEAN =
      "The class of this bean cannot be proxied, for example because it or a method is final. Wrap"
          + " it in a DelegatingDataSource, and declare only the wrapper as a bean";

  private static final String CREATE_LATER =
      "Holdfast has not seen the creation of this bean. If a BeanPostProcessor depends on it, mark"
          + " that dependency @Lazy. Otherwise create it with a @Bean method, in the application"
          + " context of the fenced method";

  /** One or more sentences, without the last full stop. */
  String of(DataSource source) {
    DataSource bean = beanBehind(source);
    if (bean != null && ClassProxies.canReplace(bean)) {
      return CREATE_LATER;
    }
    return bean == null ? DECLARE_BEAN : WRAP_BEAN;
  }

  /** A wrapper need not be a bean itself, because it passes on the connections of one. */
  @SuppressWarnings("ReferenceEquality") // A proxy may equal its target.
  private @Nullable DataSource beanBehind(@Nullable DataSource source) {
    if (source instanceof FencedDataSource proxy) {
      return beanBehind(proxy.unfenced());
    }
    // This wrapper never gets a proxy, so only its target matters.
    if (!(source instanceof TransactionAwareDataSourceProxy)
        && beans.stream().anyMatch(it -> it == source)) {
      return source;
    }
    return source instanceof DelegatingDataSource wrapper
        ? beanBehind(wrapper.getTargetDataSource())
        : null;
  }
}
