package dev.holdfast.redis.driver;

import io.lettuce.core.codec.RedisCodec;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;

/**
 * Encodes keys and values as UTF-8.
 *
 * <p>Lettuce's own codec borrows a pooled buffer for each argument, which for the ten arguments of
 * a script costs more than the encoding.
 */
public final class TextCodec implements RedisCodec<String, String> {

  public static final TextCodec INSTANCE = new TextCodec();

  private TextCodec() {}

  @Override
  public String decodeKey(ByteBuffer bytes) {
    byte[] array = new byte[bytes.remaining()];
    bytes.get(array);
    return new String(array, StandardCharsets.UTF_8);
  }

  @Override
  public String decodeValue(ByteBuffer bytes) {
    return decodeKey(bytes);
  }

  @Override
  public ByteBuffer encodeKey(String key) {
    return ByteBuffer.wrap(key.getBytes(StandardCharsets.UTF_8));
  }

  @Override
  public ByteBuffer encodeValue(String value) {
    return encodeKey(value);
  }
}
