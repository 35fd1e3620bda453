package dev.holdfast.redis.layout;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ShardCharsetTest {

  private static final String NAME = "müller";

  @Test
  void otherDefaultCharset_rejectsOnlyNonAsciiNamesInACluster() {
    ShardCharset ascii = new ShardCharset(US_ASCII, null);
    assertThatThrownBy(() -> ascii.shardOf(NAME, 16))
        .hasMessageContaining("-Dholdfast.shardCharset=US-ASCII");
    assertThat(ascii.shardOf(NAME, 1)).isZero();
    assertThat(ascii.shardOf("orders", 16)).isEqualTo(9);
  }

  @Test
  void configuredCharset_overridesTheDefault() {
    int standard = new ShardCharset(UTF_8, null).shardOf(NAME, 16);
    assertThat(new ShardCharset(US_ASCII, "UTF-8").shardOf(NAME, 16)).isEqualTo(standard);
    assertThat(new ShardCharset(UTF_8, "US-ASCII").shardOf(NAME, 16))
        .isEqualTo(ShardKeys.shardOf("m?ller", 16))
        .isNotEqualTo(standard);
    assertThatThrownBy(() -> new ShardCharset(UTF_8, "x")).hasMessageContaining("not a charset");
  }
}
