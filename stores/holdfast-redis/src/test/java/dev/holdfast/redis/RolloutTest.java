package dev.holdfast.redis;

import static dev.holdfast.redis.TestClients.WAIT_TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import dev.holdfast.LockClient;
import dev.holdfast.StoreFinding;
import dev.holdfast.StoreFinding.Status;
import dev.holdfast.testing.LogCapture;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** While only some clients have {@code longestTtl}, the others warn and the doctor names them. */
@Tag("slow")
class RolloutTest {

  private static final String WITH = "?ttl=6s&longestTtl=6s";
  private static final String WITHOUT = "?ttl=8s";

  @AutoClose private final RedisServer server = RedisServer.start();

  /** A latch opens a session without waiting for the first pause. */
  private LockClient withSession(String name, String options) {
    LockClient client = LockClient.builder(server.uri() + options).clientName(name).connect();
    assertThat(client.countDownLatch(name).trySetCount(1)).isTrue();
    return client;
  }

  private List<StoreFinding> rollout(String options) throws Exception {
    return DiagnosisTest.checkSettings(server.uri() + options).stream()
        .filter(it -> it.check().equals("rollout"))
        .toList();
  }

  @Test
  void clientsWithoutTheOption_warnAndAreNamed_untilNobodyUsesIt() throws Exception {
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast");
        LockClient early = withSession("early", WITHOUT)) {
      assertThat(early.storeWarnings()).isEmpty();
      assertThat(rollout(WITHOUT)).isEmpty();

      try (LockClient app = withSession("app", WITH);
          LockClient cron = withSession("cron", "?longestTtl=0s")) {
        assertThat(cron.storeWarnings())
            .singleElement()
            .asString()
            .contains("this client lacks it");
        await().atMost(WAIT_TIMEOUT).until(() -> !early.storeWarnings().isEmpty());
        assertThat(app.storeWarnings()).isEmpty();
        assertThat(rollout(WITH))
            .singleElement()
            .returns(Status.UNSAFE, StoreFinding::status)
            .extracting(StoreFinding::detail)
            .asString()
            .contains("cron (pid ", "early (pid ")
            .doesNotContain("app (");
      }

      await().atMost(WAIT_TIMEOUT).until(() -> early.storeWarnings().isEmpty());
      assertThat(rollout(WITHOUT)).isEmpty();
      assertThat(log.messages())
          .filteredOn(line -> line.contains(server.port() + " has clients with longestTtl"))
          .hasSize(2);
    }
  }

  @Test
  void completeRollout_isConfirmed_unlessTheDoctorsAddressLacksTheOption() throws Exception {
    try (LockClient one = withSession("one", "?longestTtl=30s");
        LockClient other = withSession("other", "?longestTtl=30s")) {
      assertThat(List.of(one, other)).allMatch(client -> client.storeWarnings().isEmpty());
      assertThat(rollout(WITH)).extracting(StoreFinding::status).containsExactly(Status.OK);
      assertThat(rollout(WITHOUT)).extracting(StoreFinding::status).containsExactly(Status.WARNING);
    }
  }

  @Test
  void freshServer_explainsItsPauseInTheFirstMessage() {
    try (LogCapture log = LogCapture.warningsOf("dev.holdfast");
        LockClient _ = withSession("app", "?longestTtl=30s")) {
      Optional<String> first =
          await()
              .atMost(WAIT_TIMEOUT)
              .until(
                  () ->
                      log.messages().stream()
                          .filter(line -> line.contains(server.port() + " grants no"))
                          .findFirst(),
                  Optional::isPresent);
      assertThat(first.orElseThrow())
          .contains("a first start counts as a crash", "Omit the option");
    }
  }
}
