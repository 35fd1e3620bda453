package dev.holdfast.spring.jpa;

import dev.holdfast.spring.report.Reporter;
import dev.holdfast.spring.report.Warning;
import java.util.Collections;
import java.util.Set;
import java.util.WeakHashMap;
import org.hibernate.Version;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;

/**
 * Lets the refresh observe the sessions of a factory. Hibernate finds it by ServiceLoader in every
 * application, so it observes and reports nothing before {@link #activate}. The state is static,
 * because a factory need not belong to an application context. Thread-safe.
 */
public final class HibernateIntegrator implements Integrator {

  /** Its monitor guards it and the writes of {@link #active}. */
  private static final Set<SessionFactoryImplementor> WAITING =
      Collections.newSetFromMap(new WeakHashMap<>());

  private static volatile boolean active;
  private static volatile boolean failed;

  /** Called by Hibernate. */
  public HibernateIntegrator() {}

  /** Accepts 6.3 to 7, and a repackaged Hibernate, which does not know its version. */
  static boolean isSupported(String version) {
    return version.matches("(6\\.[3-9]|7)\\..*|\\D.*");
  }

  /** Observes all factories from now on, including those that exist. */
  static void activate() {
    synchronized (WAITING) {
      active = true;
      WAITING.removeIf(HibernateIntegrator::observeIfBuilt);
    }
  }

  static boolean isActive() {
    return active;
  }

  /** Returns false if the factory is still being built, and must wait for the next activation. */
  private static boolean observeIfBuilt(SessionFactoryImplementor factory) {
    try {
      if (factory.getQueryEngine() == null) {
        return false;
      }
      SessionRefresh.observe(factory);
      NativeQueries.observeBuilt(factory);
    } catch (ReflectiveOperationException | RuntimeException | LinkageError incompatible) {
      reportFailure(incompatible);
    }
    return true;
  }

  static void reportFailure(Throwable cause) {
    failed = true;
    Reporter.LOG_ONLY.report(Warning.UNOBSERVABLE_HIBERNATE, cause.getClass().getName(), cause);
  }

  /** Whether the use of an entity may go unnoticed, so that no check can be left until then. */
  static boolean hasFailed() {
    return failed;
  }

  @Override
  public void integrate(
      Metadata metadata, BootstrapContext bootstrap, SessionFactoryImplementor factory) {
    if (!isSupported(Version.getVersionString())) {
      return;
    }
    synchronized (WAITING) {
      try {
        if (active) {
          SessionRefresh.observe(factory);
        } else {
          WAITING.add(factory);
        }
        NativeQueries.install(factory, active);
      } catch (RuntimeException | LinkageError incompatible) {
        // The application may never lock. The activation tries another way, and reports its
        // failure.
        if (active) {
          reportFailure(incompatible);
        }
      }
    }
  }

  @Override
  @SuppressWarnings("deprecation") // Hibernate 5 does not start without this overload.
  public void integrate(
      Metadata metadata, SessionFactoryImplementor factory, SessionFactoryServiceRegistry unused) {}

  @Override
  public void disintegrate(
      SessionFactoryImplementor factory, SessionFactoryServiceRegistry unused) {
    synchronized (WAITING) {
      WAITING.remove(factory);
    }
  }
}
