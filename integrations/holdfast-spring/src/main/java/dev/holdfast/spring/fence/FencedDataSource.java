package dev.holdfast.spring.fence;

import javax.sql.DataSource;
import org.springframework.aop.RawTargetAccess;
import org.springframework.core.InfrastructureProxy;

/**
 * Implemented by a data source proxy whose connections check the lock's fencing token before each
 * commit. As an infrastructure proxy, it shares transactions with code that uses the original data
 * source.
 */
public interface FencedDataSource extends InfrastructureProxy, RawTargetAccess {

  /**
   * Returns the wrapped data source. It is redeclared in this {@link RawTargetAccess} interface,
   * because Spring AOP would otherwise replace the returned data source with its proxy.
   */
  @Override
  Object getWrappedObject();

  /** Returns the original data source. */
  DataSource unfenced();
}
