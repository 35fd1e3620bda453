package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EndpointTest {

  private static List<Endpoint> endpoints(String uri) {
    return StoreAddress.parse(uri).endpoints(1);
  }

  @Test
  void severalHosts_withAndWithoutPort_keepTheirOrder() {
    assertThat(endpoints("etcd://b,a:2380,[::1]:65535,[fe80::2]"))
        .containsExactly(
            new Endpoint("b", 1),
            new Endpoint("a", 2380),
            new Endpoint("::1", 65_535),
            new Endpoint("fe80::2", 1));
  }

  @ParameterizedTest
  @CsvSource({"redis:, localhost:1", "redis://:7000, localhost:7000", "redis://[::1], [::1]:1"})
  void toString_usesAddressSyntax(String uri, String text) {
    assertThat(endpoints(uri)).hasToString("[" + text + "]");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "redis://s3cret:0; is not a port from 1 to 65535",
        "redis://s3cret:65536; is not a port from 1 to 65535",
        "redis://h:s3cret; is not a port from 1 to 65535",
        "redis://h:; is not a port from 1 to 65535",
        "redis://s3cret:b:1; The host list is malformed",
        "redis://[::1]s3cret; The host list is malformed",
        "redis://[s3cret; The host list is malformed",
        "redis://::1; The host list is malformed",
        "redis://s3cret,; commas and nothing else",
        "redis://a, s3cret; commas and nothing else",
        "redis://,s3cret; commas and nothing else",
      })
  void malformedHost_throwsIllegalArgumentException_withoutRepeatingIt(String uri, String message) {
    assertThatThrownBy(() -> endpoints(uri))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("s3cret");
  }

  @Test
  void zoneOfAnIpv6Address_mayBeEscapedAsInAUri() {
    assertThat(Endpoint.parseAll("[fe80::1%25eth0]:1,[fe80::1%eth0]:1,[fe80::1%25]", 2))
        .containsExactly(
            new Endpoint("fe80::1%eth0", 1),
            new Endpoint("fe80::1%eth0", 1),
            new Endpoint("fe80::1%25", 2));
  }
}
