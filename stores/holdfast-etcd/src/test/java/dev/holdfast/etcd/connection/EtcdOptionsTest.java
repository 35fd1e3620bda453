package dev.holdfast.etcd.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.StoreAddress;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class EtcdOptionsTest {

  private static EtcdOptions options(String uri) {
    return EtcdOptions.of(StoreAddress.parse(uri));
  }

  @Test
  void severalMembers_withAndWithoutPort() {
    EtcdOptions options = options("etcd://a,b:2380,[::1]:1,[::2]");
    assertThat(options.hosts()).isEqualTo("a:2379,b:2380,[::1]:1,[::2]:2379");
    assertThat(options.timeout()).isEqualTo(Duration.ofSeconds(2));
    assertThat(options.prefix()).isEqualTo("hf");
    assertThat(options.tls()).isFalse();
  }

  @Test
  void userAndPassword_areParsed_andNeverPrinted() {
    EtcdOptions options = options("etcds://me:s%2Fecret@a?timeout=500ms&prefix=my/app");
    assertThat(options.user()).isEqualTo("me");
    assertThat(options.password()).hasValue("s/ecret");
    assertThat(options.tls()).isTrue();
    assertThat(options.prefix()).isEqualTo("my/app");
    assertThat(options.toString()).isEqualTo("etcds://a").isEqualTo(options.address());
  }

  @Test
  void concurrencyLayout_hasEmptyPrefixByDefault() {
    assertThat(options("etcd://a?layout=concurrency").prefix()).isEmpty();
    EtcdOptions options = options("etcd://a?layout=concurrency&prefix=/locks/");
    assertThat(options.concurrencyLayout()).isTrue();
    assertThat(options.prefix()).isEqualTo("/locks/");
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = ';',
      value = {
        "etcd://a/path; has no path",
        "etcd://a?unknown=1; Unknown option 'unknown'",
        "etcd://a?ca=/x; write etcds:// instead of etcd://",
        "etcds://a?cert=/x; must both be set",
        "etcds://a?ca=/no/such/file; is not a readable file",
        "etcd://me@a; both user and password",
        "etcd://a?timeout=10ms; outside the allowed range",
        "etcd://a?prefix=; prefix= is not allowed",
        "etcd://a?prefix=x/; no '/' at the end",
        "etcd://a:0; not a port",
        "etcd://a,a:2379; member twice",
        "etcd://a:b:c; The host list is malformed",
        "etcd://a,; commas and nothing else",
        "etcd://a, b; commas and nothing else",
        "etcd://a?layout=go; layout=go is unknown"
      })
  void invalidAddress_isRejectedWithTheReason(String uri, String message) {
    assertThatThrownBy(() -> options(uri))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message);
  }
}
