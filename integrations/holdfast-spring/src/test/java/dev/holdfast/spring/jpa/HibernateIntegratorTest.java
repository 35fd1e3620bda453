package dev.holdfast.spring.jpa;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class HibernateIntegratorTest {

  @Test
  void supportedVersions_are63To7() {
    assertThat(List.of("6.3.1.Final", "6.6.53.Final", "7.0.0.CR1", "7.10.1.Final", "[WORKING]"))
        .allMatch(HibernateIntegrator::isSupported);
    assertThat(List.of("5.6.15.Final", "6.2.13.Final", "8.0.0.Final", "17.0.0.Final"))
        .noneMatch(HibernateIntegrator::isSupported);
  }
}
