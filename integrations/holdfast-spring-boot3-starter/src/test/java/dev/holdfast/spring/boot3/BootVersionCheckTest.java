package dev.holdfast.spring.boot3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spring.boot.HoldfastConfigurationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;
import org.springframework.boot.SpringApplication;

class BootVersionCheckTest {

  @ParameterizedTest
  @CsvSource({
    "2.7.18, Upgrade",
    "3.0.13, Upgrade",
    "3.3.13, Upgrade",
    "3.4.0-RC1, Upgrade",
    "3.4.3, Upgrade",
    "4.0.0, Replace"
  })
  void otherVersions_areRefusedWithTheRequiredOnes(String version, String action) {
    assertThatThrownBy(() -> BootVersionCheck.check(version))
        .hasMessageContainingAll("3.4.4 to 3.5", version)
        .isInstanceOfSatisfying(
            HoldfastConfigurationException.class, it -> assertThat(it.action()).startsWith(action));
  }

  @ParameterizedTest
  @ValueSource(strings = {"3.4.4", "3.4.13", "3.5.0", "3.5.17-SNAPSHOT"})
  void supportedVersions_areAccepted(String version) {
    assertThatNoException().isThrownBy(() -> BootVersionCheck.check(version));
  }

  @Test
  void everyApplication_runsTheCheck() {
    assertThat(new SpringApplication().getInitializers())
        .hasAtLeastOneElementOfType(BootVersionCheck.class);
  }
}
