package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class AddressOptionsTest {

  private static final List<String> SUPPORTED_OPTIONS =
      List.of("timeout", "connectTimeout", "color", "ca", "cert", "key");

  private static AddressOptions options(String uri) {
    StoreAddress address = StoreAddress.parse(uri);
    return AddressOptions.of(
        address, address.scheme().startsWith("stores"), "Store", SUPPORTED_OPTIONS);
  }

  private static List<Duration> timeouts(AddressOptions options) {
    return List.of(options.timeout(), options.connectTimeout());
  }

  @Test
  void nothingSet_leavesTheDefaults() {
    AddressOptions options = options("store://h");
    assertThat(timeouts(options)).containsExactly(Duration.ofSeconds(2), Duration.ofSeconds(5));
    assertThat(options.text("color")).isEmpty();
    assertThat(options.file("ca")).isEmpty();
  }

  @Test
  void givenOptions_areParsed() {
    AddressOptions options = options("store://h?timeout=50ms&connectTimeout=5m&color=a%26b");
    assertThat(timeouts(options)).containsExactly(Duration.ofMillis(50), Duration.ofMinutes(5));
    assertThat(options.text("color")).contains("a&b");
    assertThat(options.timeout("unsetTimeout", Duration.ZERO)).isZero();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      quoteCharacter = '"',
      value = {
        "store://h?colour=s3cret | Unknown option 'colour' for Store; supported: timeout, connect",
        "store://h?timeout=49ms | timeout=49ms is outside the allowed range of 50ms to 5m",
        "store://h?connectTimeout=301s | connectTimeout=301s is outside the allowed range",
        "store://h?timeout=2 | timeout=2 is not a duration",
        "store://h?ca=/x | 'ca' requires TLS; write stores:// instead of store:// to use it",
        "store-group://h?key=/x | write stores-group:// instead of store-group:// to use it",
        "stores://h?cert=/x | The options cert and key must both be set",
        "stores://h?key=/x | The options cert and key must both be set",
        "stores://h?ca=/no/such/file | ca=/no/such/file is not a readable file",
      })
  void invalidOption_throwsIllegalArgumentException_thatNamesTheOption(String uri, String message) {
    assertThatThrownBy(() -> options(uri.replace("//h", "//me:s3cret@h")))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("s3cret");
  }
}
