package dev.holdfast.redis.driver;

import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;

/**
 * An {@code EVAL} or {@code EVALSHA} that is encoded into one array. The driver's own encoding
 * takes several objects and buffer writes per argument, and a batch has hundreds of arguments.
 */
final class EvalCommand<T> extends Command<String, String, T> {
  /** The longest RESP length header: a type byte, ten digits and CRLF. */
  private static final int HEADER_MAX = 13;

  // Written by the constructor only.
  private byte[] bytes;
  private int length;

  EvalCommand(
      CommandType type,
      CommandOutput<String, String, T> output,
      String script,
      String[] keys,
      String[] arguments) {
    super(type, output);
    int count = 3 + keys.length + arguments.length;
    bytes = new byte[40 * count];
    writeHeader('*', count);
    writeBulkString(type.name());
    writeBulkString(script);
    writeBulkString(Integer.toString(keys.length));
    for (String key : keys) {
      writeBulkString(key);
    }
    for (String argument : arguments) {
      writeBulkString(argument);
    }
  }

  @Override
  public void encode(ByteBuf buffer) {
    buffer.writeBytes(bytes, 0, length);
  }

  private void writeBulkString(String text) {
    byte[] value = text.getBytes(StandardCharsets.UTF_8);
    int needed = length + HEADER_MAX + value.length + 2;
    if (needed > bytes.length) {
      bytes = Arrays.copyOf(bytes, 2 * needed);
    }
    writeHeader('$', value.length);
    System.arraycopy(value, 0, bytes, length, value.length);
    length += value.length;
    endLine();
  }

  private void writeHeader(char typePrefix, int number) {
    bytes[length++] = (byte) typePrefix;
    writeDigits(number);
    endLine();
  }

  private void writeDigits(int number) {
    if (number >= 10) {
      writeDigits(number / 10);
    }
    bytes[length++] = (byte) ('0' + number % 10);
  }

  private void endLine() {
    bytes[length++] = '\r';
    bytes[length++] = '\n';
  }
}
