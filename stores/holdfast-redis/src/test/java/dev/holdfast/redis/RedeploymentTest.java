package dev.holdfast.redis;

import dev.holdfast.testing.CiCases;
import dev.holdfast.testing.process.Redeployment;
import dev.holdfast.testing.server.RedisServer;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@Tag("slow")
class RedeploymentTest {

  @ParameterizedTest
  @ValueSource(strings = {"127.0.0.1:%d", "localhost:%d?protocol=resp2"})
  @CiCases("127.0.0.1:%d")
  void closedClient_leavesNothingThatKeepsItsClassLoader(String address) {
    try (RedisServer server = RedisServer.start()) {
      Redeployment.assertLeavesNoClassLoader("redis://" + address.formatted(server.port()));
    }
  }
}
