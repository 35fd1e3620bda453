package dev.holdfast.zookeeper;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import dev.holdfast.HoldfastException;
import dev.holdfast.LockClient;
import dev.holdfast.testing.server.ZooKeeperEnsemble;
import dev.holdfast.testing.server.ZooKeeperNode;
import java.time.Duration;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@Tag("full")
class LocalSessionsTest {
  @Test
  void upgradingDisabled_errorNamesTheSettingOnEveryServer() {
    try (ZooKeeperEnsemble ensemble = ZooKeeperEnsemble.start("localSessionsEnabled=true")) {
      for (ZooKeeperNode member : ensemble.members()) {
        try (LockClient client = LockClient.connect(member.uri() + "?connectTimeout=1m")) {
          assertThatThrownBy(() -> client.lock("k").acquire(Duration.ofSeconds(5)))
              .isInstanceOf(HoldfastException.class)
              .hasMessageContaining("localSessionsUpgradingEnabled=true");
        }
      }
    }
  }
}
