package dev.holdfast.engine.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

class GrantCacheTest {

  private final GrantCache cache = new GrantCache();

  @Test
  void fullCache_acceptsAGrantOnlyAfterAnotherHasLeft() {
    for (int i = 0; i < GrantCache.SIZE_MAX; i++) {
      assertThat(cache.tryAdd()).isTrue();
    }
    assertThat(cache.tryAdd()).isFalse();
    cache.remove();
    assertThat(cache.tryAdd()).isTrue();
    assertThat(cache.tryAdd()).isFalse();
  }

  @Test
  void disabledCache_acceptsNoGrant() {
    assertThat(cache.tryAdd()).isTrue();
    cache.disable();
    assertThat(cache.tryAdd()).isFalse();
  }
}
