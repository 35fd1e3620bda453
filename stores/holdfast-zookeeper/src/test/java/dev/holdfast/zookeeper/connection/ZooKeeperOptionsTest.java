package dev.holdfast.zookeeper.connection;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.spi.StoreAddress;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ZooKeeperOptionsTest {

  private static ZooKeeperOptions parse(String rest) {
    return ZooKeeperOptions.of(StoreAddress.parse("zookeeper://" + rest), false);
  }

  @Test
  void address_hasDefaults_andHidesThePassword() {
    ZooKeeperOptions options = parse("app:s3cret@a,[::1]:2182/apps/locks/");

    assertThat(options.hosts()).isEqualTo("a:2181,[::1]:2182");
    assertThat(options.chroot()).isEqualTo("/apps/locks");
    assertThat(options.prefix()).isEqualTo("hf");
    assertThat(options.toString()).doesNotContain("s3cret");
    assertThat(parse("a?layout=curator").prefix()).isEmpty();
  }

  @ParameterizedTest
  @CsvSource(
      delimiter = '|',
      value = {
        "a,a:2181 | twice",
        "app@a | a user and a password",
        ":s3cret@a | a user and a password",
        "a/x//y | chroot",
        "a/.. | chroot",
        "a/x,b:2181/x | after the last server",
        "a/zookeeper | reserved",
        "a/x&password=s3cret | separator",
        "a?prefix= | prefix",
        "a?prefix=/x | prefix",
        "a?prefix=zookeeper/x | reserved",
        "a?layout=other | layout=curator",
        "a?acl=digest:app:s3cret | inherit",
        "a?acl=creator | identity",
        "a?sasl= | JAAS",
        "a?maxBuffer=1MB | bytes",
        "a?ca=x | zookeepers://",
        "a?password=s3cret | Unknown option"
      })
  void invalidAddress_isExplained(String address, String message) {
    assertThatThrownBy(() -> parse(address))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining(message)
        .hasMessageNotContaining("s3cret");
  }
}
