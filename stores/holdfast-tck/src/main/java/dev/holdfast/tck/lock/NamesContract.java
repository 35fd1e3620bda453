package dev.holdfast.tck.lock;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.DistributedLock;
import dev.holdfast.LockClient;
import dev.holdfast.tck.fixture.ContractExtension;
import dev.holdfast.tck.fixture.ContractFixture;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;

/** Nearly any name is valid, and different names never share a lock. */
@ExtendWith(ContractExtension.class)
final class NamesContract {

  private static final int NAME_BYTES_MAX = 1_024;

  private final LockClient client;
  private final LockClient other;
  private final String prefix;

  NamesContract(ContractFixture fixture) {
    this.client = fixture.client();
    this.other = fixture.client();
    this.prefix = fixture.name();
  }

  private List<String> unusualNames() {
    return List.of(
        "file:///a/b",
        "/",
        "//",
        ".",
        "..",
        "zookeeper",
        "a\u0000b",
        "a\u001fb",
        "\u0085",
        "\ud83d\udd12 emoji",
        "space ",
        " space",
        "space",
        "Case",
        "case",
        "caf\u00e9",
        "cafe\u0301",
        "%2F",
        "{tag}",
        "{}",
        "a:b:c",
        "a*b?[c]",
        "line\nbreak",
        "null",
        "x".repeat(500));
  }

  @Test
  @Tag("any-name")
  void unusualNames_identifyDistinctLocks() {
    List<DistributedLock> locks =
        unusualNames().stream().map(name -> client.lock(prefix + name)).toList();
    for (DistributedLock lock : locks) {
      assertThat(lock.tryLock()).as("free: %s", lock.name()).isTrue();
    }
    for (DistributedLock lock : locks) {
      DistributedLock same = other.lock(lock.name());
      assertThat(same.tryLock()).as("held: %s", lock.name()).isFalse();
      assertThat(same.inspect().name()).isEqualTo(lock.name());
      assertThat(same.inspect().holders()).hasSize(1);
    }
    locks.forEach(DistributedLock::unlock);
  }

  @Test
  @Tag("any-name")
  void shortestAndLongestNames_work() {
    // The short name has no prefix, to show that none is required.
    String longest = "n".repeat(NAME_BYTES_MAX - prefix.length()) + prefix;
    for (String name : List.of("\u0001", longest)) {
      DistributedLock lock = client.lock(name);
      assertThat(lock.tryLock()).isTrue();
      assertThat(other.lock(name).tryLock()).isFalse();
      lock.unlock();
    }
  }

  @Test
  void emptyTooLongOrMalformedNames_throwIllegalArgumentException() {
    assertThatThrownBy(() -> client.lock("")).isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.lock("x".repeat(NAME_BYTES_MAX + 1)))
        .isInstanceOf(IllegalArgumentException.class)
        .hasMessageContaining("1024");
    assertThatThrownBy(() -> client.lock("\u00e9".repeat(NAME_BYTES_MAX / 2 + 1)))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.lock("lone \ud800 surrogate"))
        .isInstanceOf(IllegalArgumentException.class);
    assertThatThrownBy(() -> client.lock("\udc00")).isInstanceOf(IllegalArgumentException.class);
  }

  @Test
  @SuppressWarnings("NullAway")
  void nullName_throwsNullPointerException() {
    assertThatThrownBy(() -> client.lock(null)).isInstanceOf(NullPointerException.class);
  }
}
