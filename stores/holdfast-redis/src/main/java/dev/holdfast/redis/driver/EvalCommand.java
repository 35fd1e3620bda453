package dev.holdfast.redis.driver;

import io.lettuce.core.output.CommandOutput;
import io.lettuce.core.protocol.Command;
import io.lettuce.core.protocol.CommandType;
import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;

/**
 * An {@code EVAL} or {@code EVALSHA} that is encoded through one small array. The driver's own
 * encoding takes several objects and buffer writes per argument, and a batch has hundreds of
 * arguments.
 */
final class EvalCommand<T> extends Command<String, String, T> {
  private final CommandType commandType;
  private final String script;
  private final String[] keys;
  private final String[] arguments;

  EvalCommand(
      CommandType type,
      CommandOutput<String, String, T> output,
      String script,
      String[] keys,
      String[] arguments) {
    super(type, output);
    this.commandType = type;
    this.script = script;
    this.keys = keys;
    this.arguments = arguments;
  }

  @Override
  public void encode(ByteBuf buffer) {
    Writer writer = new Writer(buffer);
    writer.writeHeader('*', 3 + keys.length + arguments.length);
    writer.writeBulkString(commandType.name());
    writer.writeBulkString(script);
    writer.writeBulkString(Integer.toString(keys.length));
    for (String key : keys) {
      writer.writeBulkString(key);
    }
    for (String argument : arguments) {
      writer.writeBulkString(argument);
    }
    writer.flush();
  }

  private static final class Writer {
    /** Fits the usual command for one lock. */
    private static final int CHUNK_SIZE = 512;

    private final ByteBuf buffer;
    private final byte[] chunk = new byte[CHUNK_SIZE];
    private int length;

    Writer(ByteBuf buffer) {
      this.buffer = buffer;
    }

    void writeBulkString(String text) {
      if (isAscii(text)) {
        writeHeader('$', text.length());
        for (int i = 0; i < text.length(); i++) {
          write(text.charAt(i));
        }
      } else {
        byte[] value = text.getBytes(StandardCharsets.UTF_8);
        writeHeader('$', value.length);
        flush();
        buffer.writeBytes(value);
      }
      endLine();
    }

    private static boolean isAscii(String text) {
      for (int i = 0; i < text.length(); i++) {
        if (text.charAt(i) >= 0x80) {
          return false;
        }
      }
      return true;
    }

    void writeHeader(char typePrefix, int number) {
      write(typePrefix);
      writeDigits(number);
      endLine();
    }

    private void writeDigits(int number) {
      if (number >= 10) {
        writeDigits(number / 10);
      }
      write('0' + number % 10);
    }

    private void endLine() {
      write('\r');
      write('\n');
    }

    private void write(int ascii) {
      if (length == CHUNK_SIZE) {
        flush();
      }
      chunk[length++] = (byte) ascii;
    }

    void flush() {
      buffer.writeBytes(chunk, 0, length);
      length = 0;
    }
  }
}
