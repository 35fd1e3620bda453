package dev.holdfast.zookeeper.queue;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.spi.ResourceId;
import dev.holdfast.spi.ResourceKind;
import dev.holdfast.store.ordered.QueueSnapshot;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class QueueListingTest {
  @Test
  void afterCounterOverflow_unloadedNodesAreNotHolders() {
    List<String> arrivals = List.of("v1~1~all~a~lock-2147483647", "v1~2~all~b~lock--2147483648");
    QueueSnapshot queue =
        QueueListing.of(new ResourceId(ResourceKind.LOCK, "k"), "/k", arrivals, Optional.empty())
            .snapshot(Map.of());
    assertThat(queue.holders()).isEmpty();
    assertThat(queue.isContended(1)).isTrue();
  }
}
