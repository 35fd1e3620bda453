package dev.holdfast.testing.process;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;

/**
 * A child process for tests. Depending on the input line, it echoes it, prints the time, starts a
 * grandchild, or exits.
 */
public final class EchoMain {

  private EchoMain() {}

  /** Prints the arguments, then executes commands until standard input ends. */
  public static void main(String[] args) throws IOException {
    System.out.println("ready " + String.join(",", args));
    BufferedReader in =
        new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    String line = in.readLine();
    while (line != null) {
      switch (line) {
        case "nanos" -> System.out.println("nanos " + System.nanoTime());
        case "exit" -> System.exit(7);
        case "fail" -> throw new IllegalStateException("requested failure");
        case "child" -> {
          LineProcess child = ChildJvm.of(EchoMain.class).start();
          System.out.println("child " + child.child().pid());
        }
        default -> System.out.println("echo " + line);
      }
      line = in.readLine();
    }
  }
}
