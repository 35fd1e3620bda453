package dev.holdfast.etcd.connection;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class VersionCheckTest {

  @ParameterizedTest
  @CsvSource({
    "3.3.27,FAILED",
    "3.4.21,UNSAFE",
    "3.4.22,WARNING",
    "3.4.41,WARNING",
    "3.4.42,OK",
    "3.5.0-rc.1,UNSAFE",
    "3.5.5,UNSAFE",
    "3.5.6,WARNING",
    "3.5.27,WARNING",
    "3.5.28,OK",
    "3.6.8,WARNING",
    "3.6.9,OK",
    "3.7.0,OK",
    "4.0.0,OK",
    "'',UNKNOWN"
  })
  void etcdVersion_isRatedByItsKnownBugs(String version, Status expected) {
    assertThat(VersionCheck.of("", version).status()).isEqualTo(expected);
  }

  @Test
  void clusterMemberWithoutStatusOrMetrics_isRatedUnknown() {
    assertThat(MemberCheck.of("", Optional.empty(), MetricsPage.UNAVAILABLE))
        .extracting(StoreFinding::status)
        .containsOnly(Status.UNKNOWN);
  }
}
