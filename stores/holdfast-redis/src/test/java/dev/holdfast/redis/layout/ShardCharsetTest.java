package dev.holdfast.redis.layout;

import static java.nio.charset.StandardCharsets.US_ASCII;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

class ShardCharsetTest {

  private static final String NON_ASCII_NAME = "müller";

  @Test
  void nonUtf8DefaultCharset_rejectsOnlyNonAsciiNamesInACluster() {
    ShardCharset ascii = new ShardCharset(US_ASCII, null);
    assertThatThrownBy(() -> ascii.shardOf(NON_ASCII_NAME, 16))
        .hasMessageContaining("-Dholdfast.shardCharset=US-ASCII");
    assertThat(ascii.shardOf(NON_ASCII_NAME, 1)).isZero();
    assertThat(ascii.shardOf("orders", 16)).isEqualTo(9);
  }

  @Test
  void configuredCharset_overridesTheDefault() {
    int utf8Shard = new ShardCharset(UTF_8, null).shardOf(NON_ASCII_NAME, 16);
    assertThat(new ShardCharset(US_ASCII, "UTF-8").shardOf(NON_ASCII_NAME, 16))
        .isEqualTo(utf8Shard);
    assertThat(new ShardCharset(UTF_8, "US-ASCII").shardOf(NON_ASCII_NAME, 16))
        .isEqualTo(ShardKeys.shardOf("m?ller", 16))
        .isNotEqualTo(utf8Shard);
    assertThatThrownBy(() -> new ShardCharset(UTF_8, "x")).hasMessageContaining("not a charset");
  }
}
