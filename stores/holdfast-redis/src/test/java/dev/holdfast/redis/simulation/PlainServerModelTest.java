package dev.holdfast.redis.simulation;

import static org.assertj.core.api.Assertions.assertThat;

import dev.holdfast.redis.script.Script;
import dev.holdfast.tck.time.VirtualTime;
import dev.holdfast.testing.server.RedisServer;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

/**
 * {@link PlainServerModel} replies to random commands as the Lua scripts on a real Redis do, apart
 * from the remaining TTLs.
 */
class PlainServerModelTest {

  private static final List<String> KEYS = List.of("lock", "counter");
  private static final String TTL_MILLIS = "600000";

  /**
   * A sequence number ahead of both the real and the virtual clock, so that neither clock affects
   * the replies.
   */
  private static final long BASE_SEQUENCE = 8_000_000_000_000_000L;

  private final PlainServerModel model = new PlainServerModel("model", new VirtualTime());

  @Test
  void randomCommands_getTheSameReplies() {
    Random random = new Random(1);
    try (RedisServer redis = RedisServer.start();
        RealServer real = new RealServer(redis)) {
      compare(real, "extend", "hf:600000:0", TTL_MILLIS, "" + BASE_SEQUENCE, "1");
      for (int i = 0; i < 500; i++) {
        String value = "hf:600000:" + random.nextInt(2);
        String sequence = "" + (BASE_SEQUENCE + random.nextInt(i + 1));
        switch (random.nextInt(5)) {
          case 0 -> compare(real, "take", value, TTL_MILLIS);
          case 1 -> compare(real, "raise", value, sequence);
          case 2 -> compare(real, "extend", value, TTL_MILLIS, sequence, "" + random.nextInt(2));
          case 3 -> compare(real, "free", value);
          default -> compare(real, "look");
        }
      }
    }
  }

  private void compare(SimulatedServer real, String scriptPrefix, String... arguments) {
    Script script =
        Script.PLAIN.stream()
            .filter(each -> each.file().startsWith(scriptPrefix))
            .findAny()
            .orElseThrow();
    assertThat(reply(model, script, arguments))
        .as(scriptPrefix)
        .isEqualTo(reply(real, script, arguments));
  }

  private static String reply(SimulatedServer server, Script script, String... arguments) {
    String reply = (String) server.evaluate(script, KEYS, List.of(arguments));
    return reply.replaceFirst(" \\d{6} ", " MILLIS ");
  }
}
