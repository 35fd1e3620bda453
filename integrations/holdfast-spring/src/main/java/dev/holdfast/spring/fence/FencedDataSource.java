package dev.holdfast.spring.fence;

import dev.holdfast.spring.support.ClassProxies;
import javax.sql.DataSource;

/** A data source proxy whose connections check the lock's fencing token before each commit. */
public interface FencedDataSource extends ClassProxies.Transparent {

  /** Returns the original data source. */
  DataSource unfenced();
}
