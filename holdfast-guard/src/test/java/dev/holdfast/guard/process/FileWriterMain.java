package dev.holdfast.guard.process;

import dev.holdfast.guard.file.FileGuard;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;

/**
 * A child process that writes a guarded file. Arguments: the file, a token, and how many times to
 * increment the number in the file. If that count is zero, the process writes until it is killed.
 * Each write then uses a higher token, and fills every line of the file with that token.
 */
public final class FileWriterMain {

  static final int LINES = 2_000;

  private FileWriterMain() {}

  public static void main(String[] arguments) throws Exception {
    FileGuard guard = FileGuard.of(Path.of(arguments[0]));
    long token = Long.parseLong(arguments[1]);
    int increments = Integer.parseInt(arguments[2]);
    System.out.println("ready");
    for (int i = 0; i < increments; i++) {
      guard.update(token, FileWriterMain::increment);
    }
    if (increments > 0) {
      return;
    }
    while (true) {
      token++;
      guard.write(token, (token + "\n").repeat(LINES).getBytes(StandardCharsets.UTF_8));
      System.out.println("written " + token);
    }
  }

  static byte[] increment(byte[] number) {
    String text = new String(number, StandardCharsets.UTF_8);
    int next = (text.isEmpty() ? 0 : Integer.parseInt(text)) + 1;
    return Integer.toString(next).getBytes(StandardCharsets.UTF_8);
  }
}
