package dev.holdfast.spring.jpa;

import org.hibernate.Version;
import org.hibernate.boot.Metadata;
import org.hibernate.boot.spi.BootstrapContext;
import org.hibernate.engine.spi.SessionFactoryImplementor;
import org.hibernate.integrator.spi.Integrator;
import org.hibernate.service.spi.SessionFactoryServiceRegistry;

/** Lets the refresh observe the sessions of a factory. Hibernate finds it by ServiceLoader. */
public final class HibernateIntegrator implements Integrator {

  /** Called by Hibernate. */
  public HibernateIntegrator() {}

  /** Accepts 6.3 to 7, and a repackaged Hibernate, which does not know its version. */
  static boolean isSupported(String version) {
    return version.matches("(6\\.[3-9]|7)\\..*|\\D.*");
  }

  @Override
  public void integrate(
      Metadata metadata, BootstrapContext bootstrap, SessionFactoryImplementor factory) {
    if (isSupported(Version.getVersionString())) {
      NativeQueries.observe(factory);
      SessionRefresh.observe(factory);
    }
  }

  @Override
  @SuppressWarnings("deprecation") // Hibernate 5 does not start without this overload.
  public void integrate(
      Metadata metadata, SessionFactoryImplementor factory, SessionFactoryServiceRegistry unused) {}

  @Override
  public void disintegrate(
      SessionFactoryImplementor factory, SessionFactoryServiceRegistry unused) {}
}
