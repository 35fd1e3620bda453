package dev.holdfast.testing.server;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class PortsTest {
  @Test
  void unboundPort_isNotAllocatedTwice() {
    // {@code Ports.free} reserves each port that it returns. Otherwise, about a dozen of 500 random
    // ports would be duplicates.
    int[] ports = IntStream.generate(Ports::free).limit(500).toArray();

    assertThat(ports).doesNotHaveDuplicates();
    assertThat(Ports.reserve(ports[0])).isFalse();
  }
}
