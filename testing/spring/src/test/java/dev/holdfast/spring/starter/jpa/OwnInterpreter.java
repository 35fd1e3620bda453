package dev.holdfast.spring.starter.jpa;

import java.util.Map;
import org.hibernate.engine.query.spi.NativeQueryInterpreter;
import org.hibernate.query.sql.spi.ParameterRecognizer;
import org.hibernate.service.spi.Configurable;
import org.hibernate.service.spi.ServiceRegistryAwareService;
import org.hibernate.service.spi.ServiceRegistryImplementor;
import org.hibernate.service.spi.SessionFactoryServiceContributor;
import org.hibernate.service.spi.SessionFactoryServiceInitiator;
import org.hibernate.service.spi.SessionFactoryServiceInitiatorContext;
import org.hibernate.service.spi.SessionFactoryServiceRegistryBuilder;
import org.hibernate.service.spi.Startable;

/** An application's interpreter. It replaces each query with one that selects its lifecycle. */
final class OwnInterpreter
    implements NativeQueryInterpreter, ServiceRegistryAwareService, Configurable, Startable {

  private static final long serialVersionUID = 1;

  private String steps = "";

  @Override
  public void injectServices(ServiceRegistryImplementor registry) {
    steps += "injected";
  }

  @Override
  public void configure(Map<String, Object> settings) {
    steps += " configured";
  }

  @Override
  public void start() {
    steps += " started";
  }

  @Override
  public void recognizeParameters(String sql, ParameterRecognizer recognizer) {
    ("SELECT '" + steps + "'").chars().forEach(it -> recognizer.other((char) it));
    recognizer.complete();
  }

  /** Found by Hibernate's ServiceLoader. */
  public static final class Contributor
      implements SessionFactoryServiceContributor,
          SessionFactoryServiceInitiator<NativeQueryInterpreter> {

    @Override
    public void contribute(SessionFactoryServiceRegistryBuilder builder) {
      builder.addInitiator(this);
    }

    @Override
    public Class<NativeQueryInterpreter> getServiceInitiated() {
      return NativeQueryInterpreter.class;
    }

    @Override
    public NativeQueryInterpreter initiateService(SessionFactoryServiceInitiatorContext context) {
      return new OwnInterpreter();
    }
  }
}
