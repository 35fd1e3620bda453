package dev.holdfast.testing.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PortsTest {
  @Test
  void unboundPort_isNotAllocatedTwice() {
    // Random picks alone would repeat about a dozen of these.
    int[] ports = IntStream.generate(Ports::free).limit(500).toArray();

    assertThat(ports).doesNotHaveDuplicates();
    assertThat(Ports.reserve(ports[0])).isFalse();
  }
}
