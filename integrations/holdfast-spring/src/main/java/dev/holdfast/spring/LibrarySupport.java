package dev.holdfast.spring;

import dev.holdfast.spring.jpa.MyBatisExceptions;
import dev.holdfast.spring.reactive.ConnectionFactoryPostProcessor;
import dev.holdfast.spring.reactive.DisconnectFilter;
import dev.holdfast.spring.support.Libraries;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.springframework.beans.factory.ObjectProvider;
import org.springframework.beans.factory.config.BeanDefinition;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.ImportSelector;
import org.springframework.context.annotation.Role;
import org.springframework.core.type.AnnotationMetadata;

/** Adds the beans for WebFlux, R2DBC and MyBatis, if the application has those libraries. */
final class LibrarySupport implements ImportSelector {

  @Override
  public String[] selectImports(AnnotationMetadata importing) {
    List<String> imports = new ArrayList<>();
    if (Libraries.hasClass(
        "org.springframework.web.reactive.DispatcherHandler", "reactor.core.publisher.Mono")) {
      imports.add(WebFlux.class.getName());
    }
    if (Libraries.hasClass("io.r2dbc.spi.ConnectionFactory", "reactor.core.publisher.Mono")) {
      imports.add(R2dbc.class.getName());
    }
    if (Libraries.hasClass(
        "org.mybatis.spring.SqlSessionTemplate",
        "org.mybatis.spring.support.SqlSessionDaoSupport")) {
      imports.add(MyBatisExceptions.class.getName());
    }
    return imports.toArray(String[]::new);
  }

  static Duration timeout(ObjectProvider<ReleaseSettings> settings) {
    return settings.getIfAvailable(ReleaseSettings::defaults).cancellationTimeout();
  }

  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static final class WebFlux {

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    DisconnectFilter holdfastDisconnectFilter(ObjectProvider<ReleaseSettings> settings) {
      return new DisconnectFilter(timeout(settings));
    }
  }

  @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
  static final class R2dbc {

    @Bean
    @Role(BeanDefinition.ROLE_INFRASTRUCTURE)
    static ConnectionFactoryPostProcessor holdfastConnectionFactoryPostProcessor(
        ObjectProvider<ReleaseSettings> settings) {
      return new ConnectionFactoryPostProcessor(() -> timeout(settings));
    }
  }
}
