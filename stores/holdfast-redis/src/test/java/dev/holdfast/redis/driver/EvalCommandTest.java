package dev.holdfast.redis.driver;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.lettuce.core.output.ValueOutput;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.util.List;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class EvalCommandTest {

  @ParameterizedTest
  @ValueSource(strings = {"", "\r\n", "\u007f", "\u0080", "ключ", "🔒", "\ud83dé"})
  void text_isEncodedAsUtf8_atAnyOffset(String text) {
    for (int length = 0; length < 1100; length++) {
      String key = "k".repeat(length);
      StringBuilder expected = new StringBuilder("*6\r\n");
      for (String part : List.of("EVALSHA", "digest", "1", key, text, "last")) {
        expected.append("$" + part.getBytes(UTF_8).length + "\r\n" + part + "\r\n");
      }

      ByteBuf buffer = Unpooled.buffer();
      new EvalCommand<>(
              CommandType.EVALSHA,
              new ValueOutput<>(TextCodec.INSTANCE),
              "digest",
              new String[] {key},
              new String[] {text, "last"})
          .encode(buffer);

      assertThat(ByteBufUtil.getBytes(buffer)).isEqualTo(expected.toString().getBytes(UTF_8));
    }
  }
}
