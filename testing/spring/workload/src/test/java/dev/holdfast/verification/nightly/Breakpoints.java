package dev.holdfast.verification.nightly;

import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicReference;
import javax.sql.DataSource;
import org.springframework.jdbc.core.JdbcTemplate;

/** Stops a job between its statements, so that the printed class needs no hooks. */
final class Breakpoints extends JdbcTemplate {

  enum Place {
    AFTER_READ,
    AFTER_WORK,
    AFTER_RECORD,
    BEFORE_REPORT
  }

  private static final AtomicReference<Place> armed = new AtomicReference<>();
  private static final Semaphore proceed = new Semaphore(0);
  private static volatile boolean fails;

  Breakpoints(DataSource source) {
    super(source);
  }

  /** Stops the next thread that passes the place. */
  static void arm(Place place) {
    armed.set(place);
  }

  /** Lets the stopped thread continue, or throw. */
  static void proceed(boolean withFailure) {
    fails = withFailure;
    proceed.release();
  }

  static void pass(Place place) {
    if (armed.compareAndSet(place, null)) {
      System.out.println("stopped");
      proceed.acquireUninterruptibly();
      if (fails) {
        throw new IllegalStateException("The work has failed");
      }
    }
  }

  @Override
  public <T> T queryForObject(String sql, Class<T> type) {
    T result = super.queryForObject(sql, type);
    pass(Place.AFTER_READ);
    return result;
  }

  @Override
  public int update(String sql, Object... arguments) {
    int rows = super.update(sql, arguments);
    pass(sql.startsWith("UPDATE job_progress") ? Place.AFTER_RECORD : Place.AFTER_WORK);
    return rows;
  }
}
