package dev.holdfast.etcd.layout;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.etcd.wire.KeyRange;
import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import java.util.List;
import org.junit.jupiter.api.Test;

class KeysTest {

  private final Keys keys = new Keys("hf");

  private static ResourceId lock(String name) {
    return new ResourceId(ResourceKind.LOCK, name);
  }

  @Test
  void ordinaryNamesStayReadable_andSpecialCharactersAreEscaped() {
    assertThat(keys.requestKey(lock("order:42"), 0x1f, 2))
        .isEqualTo("hf/lock/order:42/000000000000001f.2");
    assertThat(Keys.escape("a/b %ä\n")).isEqualTo("a%2Fb%20%25%C3%A4%0A");
  }

  @Test
  void keyRangesOfDifferentLocks_doNotOverlap() {
    List<String> names = List.of("a", "a/", "a/b", "a%2Fb", "a0", "aa", "%", "%25", "ä", "");
    for (String name : names) {
      KeyRange range = keys.rangeOf(lock(name));
      for (String other : names) {
        String key = keys.requestKey(lock(other), 1, 0);
        boolean inside = key.compareTo(range.first()) >= 0 && key.compareTo(range.end()) < 0;
        assertThat(inside).as(name + " and " + other).isEqualTo(name.equals(other));
      }
    }
  }

  @Test
  void sessionRange_containsOnlyThatSessionsKeys() {
    KeyRange range = keys.sessionRange(0x1f);
    assertThat(keys.session(0x1f)).isEqualTo("hf/session/000000000000001f");
    assertThat(List.of(keys.session(0x1f), keys.waiterNotice(0x1f)))
        .allMatch(key -> key.compareTo(range.first()) >= 0 && key.compareTo(range.end()) < 0);
    assertThat(keys.session(0x20)).isGreaterThan(range.end());
  }
}
