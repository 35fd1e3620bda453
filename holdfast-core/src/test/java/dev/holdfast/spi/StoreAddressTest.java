package dev.holdfast.spi;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class StoreAddressTest {

  @Test
  void fullAddress_isParsedIntoItsParts() {
    StoreAddress address =
        StoreAddress.parse("REDIS://us%40er:p%3A%2F%3F@h1:1,h2:2/3?ttl=10s&prefix=a%26b");
    assertThat(address.scheme()).isEqualTo("redis");
    assertThat(address.user()).isEqualTo("us@er");
    assertThat(address.password()).contains("p:/?");
    assertThat(address.hosts()).isEqualTo("h1:1,h2:2");
    assertThat(address.path()).isEqualTo("3");
    assertThat(address.options()).isEqualTo(Map.of("ttl", "10s", "prefix", "a&b"));
  }

  @Test
  void jdbcUrlOfMariadb_getsAnEmptyTlsMode_unlessItHasOne() {
    assertThat(StoreAddress.parse("jdbc:mariadb://db/shop").withSecrets())
        .isEqualTo("mariadb://db/shop?sslMode=");
    assertThat(StoreAddress.parse("jdbc:mariadb://db/shop?sslMode=trust").options())
        .isEqualTo(Map.of("sslMode", "trust"));
    assertThat(StoreAddress.parse("mariadb://db/shop").options()).isEmpty();
  }

  @Test
  void jdbcUrl_losesItsPrefix_andKeepsReservedCharactersInOptions() {
    StoreAddress address =
        StoreAddress.parse("JDBC:postgresql://h1,h2:5433/shop?user=a@b&password=p#1&options=-c x");
    assertThat(address.toString()).isEqualTo("postgresql://h1,h2:5433/shop");
    assertThat(address.options())
        .isEqualTo(Map.of("user", "a@b", "password", "p#1", "options", "-c x"));
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "jdbc:h2:mem:x;password=hunter2",
        "jdbc:oracle:thin:scott/hunter2@db:1521/x",
        "jdbc:sqlserver://db;password=hunter2",
        "jdbc:mariadb:replication://a,b/shop?password=hunter2",
        "jdbc:mysql://db/shop;password=hunter2",
        "jdbc:mysql://db/shop?user=x;password=hunter2",
        "jdbc:mysql://(host=db,password=hunter2)/shop",
        "jdbc:mysql://db/shop?password=a#hunter2",
        "jdbc:postgresql:///shop?password=hunter2&host=db",
        "jdbc:postgresql://db/shop?password=hunter2&prefix=a&prefix=b",
        "postgresql://user:hunter2/x@db/shop",
        "jdbc:postgresql://user:hunter2?x@db/shop"
      })
  void unsupportedOrMalformedSqlAddress_isRejected_withoutItsPassword(String text) {
    assertThatThrownBy(() -> StoreAddress.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("hunter2");
  }

  @Test
  void schemeOnly_hasEmptyParts() {
    StoreAddress address = StoreAddress.parse("memory:");
    assertThat(address)
        .isEqualTo(new StoreAddress("memory", "", Optional.empty(), "", "", Map.of()));
  }

  @Test
  void passwordWithoutUser_isAccepted() {
    StoreAddress address = StoreAddress.parse("redis://:secret@host");
    assertThat(address.user()).isEmpty();
    assertThat(address.password()).contains("secret");
    assertThat(address.hosts()).isEqualTo("host");
  }

  @Test
  void plusSign_isNotDecodedAsASpace() {
    assertThat(StoreAddress.parse("redis://:a+b@h").password()).contains("a+b");
  }

  @Test
  void toString_omitsThePassword() {
    StoreAddress address = StoreAddress.parse("redis://user:secret@host:1/0?password=secret");
    assertThat(address.toString()).isEqualTo("redis://host:1/0").doesNotContain("secret");
  }

  @Test
  void addedOptions_replaceExistingOptionsOfSameName() {
    StoreAddress address = StoreAddress.parse("redis://:p@h/1?a=1&b=2").with(Map.of("b", "3"));
    assertThat(address).isEqualTo(StoreAddress.parse("redis://:p@h/1?a=1&b=3"));
  }

  @Test
  void missingScheme_isRejected_withASuggestion() {
    assertThatThrownBy(() -> StoreAddress.parse("localhost:6379/0"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("write redis://localhost:6379, not localhost:6379");
  }

  @Test
  void missingSlashes_areRejected_withASuggestion() {
    assertThatThrownBy(() -> StoreAddress.parse("memory:orders"))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("write memory://NAME, not memory:NAME");
    assertThat(StoreAddress.parse("memory://orders").hosts()).isEqualTo("orders");
  }

  @ParameterizedTest
  @ValueSource(
      strings = {
        "",
        "localhost:6379/secret",
        "://secret",
        "redis:secret",
        "redis://h?secret",
        "redis://h?a=1&a=secret",
        "redis://:secret%zz@h",
        "redis://:secret#1@h",
        "redis://:secret/2@h:1",
        "redis://:secret?3@h:1",
        "redis://:a@secret/4=5@h:1",
        "6379://secret"
      })
  void malformedAddress_isRejectedWithoutQuotingIt(String text) {
    assertThatThrownBy(() -> StoreAddress.parse(text))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "'\uFEFF redis://h:1/0\r\n', redis://h:1/0",
    "redis://h/0/, redis://h/0",
    "redis://h?database=2, redis://h?db=2",
    "Valkey://h, redis://h",
    "valkeys://h, rediss://h",
    "valkeys-cluster://h, rediss-cluster://h",
    "valkey-sentinel://h#m, redis-sentinel://h/m",
    "redis-sentinel://:p@h/3?ttl=5s#m, redis-sentinel://:p@h/m?ttl=5s&db=3",
    "redis-sentinel://h/3?sentinelMasterId=m, redis-sentinel://h/m?db=3",
    "redis-sentinel://h/3, redis-sentinel://h/3",
    "redis-sentinel://h/m/3, redis-sentinel://h/m%2F3",
    "'redis://:p\n@h', redis://:p%0A@h",
    "'redis://h?prefix=a\n', redis://h?prefix=a",
    "'redlock://h?prefix=a ', redlock://h?prefix=a%20",
    "memory://a=\"b\" c, memory://a=\"b\" c"
  })
  void equivalentForms_areNormalized(String text, String normalized) {
    assertThat(StoreAddress.parse(text).withSecrets()).isEqualTo(normalized);
  }

  @ParameterizedTest
  @CsvSource({
    "\"redis://:secret@h\", a quotation mark at position 1",
    "redis://h:1\", a quotation mark at position 12",
    "'redis://h\n:1', a newline at position 10",
    "'redis://h/0\t?ttl=5s', a tab at position 12",
    "redis://h?t\u200Btl=5s, U+200B at position 12",
    "secret:secret@h, begins with a scheme",
    "redis://app:secret, not a port",
    "'redis://h:1,password=secret', A host cannot contain",
    "redis://h/0&password=secret, wrong separator at position 12",
    "redis-sentinel://h/m?db=1?sentinelPassword=secret, wrong separator",
    "redis-sentinel://h/m?sentinelPassword:secret==, must be name=value",
    "redis-sentinel://h/m?sentinelPassword=a#secret, two masters",
    "redis-sentinel://h#m?sentinelPassword=secret, put options before it",
    "redis-sentinel://h/1?db=2#m, two databases"
  })
  void errorMessage_describesMistake_andOmitsPassword(String text, String cause) {
    assertThatThrownBy(() -> StoreAddress.parse(text))
        .hasMessageContaining(cause)
        .hasMessageNotContaining("secret");
  }

  @ParameterizedTest
  @CsvSource({
    "--url=redis://app:p@h:1/0, --url=redis://***@h:1/0",
    "redis://p@h?sentinelPassword=q, redis://***@h?sentinelPassword=***",
    "redis://h:1/0, redis://h:1/0",
    "redis://[::1]:1, redis://[::1]:1",
    "deploy@h:dir, deploy@h:dir"
  })
  void redact_keepsNonSecretText(String text, String redacted) {
    assertThat(StoreAddress.redact(text)).isEqualTo(redacted);
  }
}
